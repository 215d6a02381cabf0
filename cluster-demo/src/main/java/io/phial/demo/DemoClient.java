package io.phial.demo;

import io.phial.harness.ChildProcess;

/**
 * A client in its own process, so it can be killed or paused individually.
 *
 * @param id as the nodes list it
 * @param process runs it
 */
public record DemoClient(String id, ChildProcess process) {}
