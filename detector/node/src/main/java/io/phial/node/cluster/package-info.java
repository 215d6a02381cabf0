/**
 * The view store and the bus between nodes, on Hazelcast or in memory for a single node.
 *
 * <p>Gossip decides Hazelcast's membership, and beats never wait for Hazelcast. No call blocks its
 * caller. One contract test suite covers both {@link io.phial.node.cluster.SingleNodeCluster} and
 * {@link io.phial.node.cluster.HazelcastCluster}.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.cluster;
