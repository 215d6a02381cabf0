/**
 * The demo runs nodes and clients on the harness, injects faults and records the verdicts. Other
 * modules build on {@link io.phial.demo.DemoCluster}. It depends on the node module only to start
 * node processes.
 */
@org.jspecify.annotations.NullMarked
package io.phial.demo;
