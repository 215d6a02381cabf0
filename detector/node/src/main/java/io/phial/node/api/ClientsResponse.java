package io.phial.node.api;

import java.util.List;

/**
 * The response with a page of clients.
 *
 * @param total the number of matching clients across all pages
 * @param partial true if matching clients may be missing
 * @param clients sorted by id
 */
public record ClientsResponse(long total, boolean partial, List<ClientJson> clients) {}
