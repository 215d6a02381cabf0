/**
 * The controller tells the nodes what Kubernetes wants and knows, through their public API. Start
 * reading at {@code Reconciler}. Only {@code ControllerMain}, {@code KubernetesWatch} and {@code
 * HttpPhialApi} use sockets or a clock. All times are Unix times in milliseconds, as Kubernetes
 * reports them.
 */
@org.jspecify.annotations.NullMarked
package io.phial.controller;
