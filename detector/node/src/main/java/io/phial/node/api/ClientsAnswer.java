package io.phial.node.api;

import java.util.List;

/**
 * A page of clients.
 *
 * @param total the number of matching clients across all pages
 * @param partial true if a node that may have matching clients did not respond
 * @param clients sorted by id
 */
public record ClientsAnswer(long total, boolean partial, List<ClientRow> clients) {}
