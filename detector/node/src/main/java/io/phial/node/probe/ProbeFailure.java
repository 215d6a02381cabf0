package io.phial.node.probe;

import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.PrematureChannelClosureException;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.compression.DecompressionException;
import io.netty.handler.codec.http2.Http2Exception;
import io.phial.node.outbound.Outbound;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLException;

/** Ends a call that has not passed. Its message is the cause, and quotes nothing of the answer. */
final class ProbeFailure extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Outcome outcome;

  ProbeFailure(Outcome outcome, String cause) {
    super(cause, null, false, false);
    this.outcome = outcome;
  }

  static <T> Future<T> failWithBadAnswer(String cause) {
    return Future.failedFuture(new ProbeFailure(Outcome.BAD_ANSWER, cause));
  }

  static ProbeFailure noAnswer(String cause) {
    return new ProbeFailure(Outcome.NO_ANSWER, cause);
  }

  /** Classifies and words whatever has ended a call. */
  static ProbeResult resultOf(Throwable failure) {
    Throwable inner = failure.getCause();
    if (failure instanceof ProbeFailure known) {
      return new ProbeResult(known.outcome, String.valueOf(known.getMessage()));
    } else if (failure instanceof DecompressionException) {
      return new ProbeResult(Outcome.BAD_ANSWER, "the answer cannot be decompressed");
    } else if (failure instanceof TooLongFrameException) {
      return new ProbeResult(Outcome.BAD_ANSWER, "the headers are too long");
    } else if (inner != null
        && (failure instanceof CompletionException || failure instanceof DecoderException)) {
      return resultOf(inner);
    } else if (failure instanceof SSLException) {
      return new ProbeResult(Outcome.BAD_ANSWER, Outbound.describe(failure));
    } else if (failure instanceof IOException
        || failure instanceof PrematureChannelClosureException) {
      return new ProbeResult(Outcome.NO_ANSWER, "connection closed without an answer");
    }
    return new ProbeResult(
        Outcome.BAD_ANSWER,
        failure instanceof Http2Exception ? "the answer is not HTTP/2" : "the answer is not HTTP");
  }
}
