package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class ErrorsTest {
  @Test
  void areThoseOfTheDocumentation() throws IOException {
    Matcher row = Pattern.compile("(?m)^\\| `([A-Z_]+)` \\| [A-Z_]+ \\| (yes|no) \\| (rejected|unknown) \\|")
        .matcher(Files.readString(Path.of("../../docs/errors.md")));
    int rows = 0;
    for (; row.find(); rows++) {
      CatamaranException error = new CatamaranException(row.group(1), "");
      assertEquals(row.group(2).equals("yes"), error.isRetriable(), error.reason());
      assertEquals(row.group(3), error.outcome().name().toLowerCase(), error.reason());
    }
    assertTrue(rows > 40, "the table has " + rows + " rows");
  }

  @Test
  void blameTheSizeOnlyIfGrpcDoes() {
    for (String text : new String[] {"Received message larger than max (9 vs. 8)", "gRPC message exceeds maximum size 8: 9"}) {
      assertEquals("REQUEST_TOO_LARGE", exhausted(text).reason());
    }
    for (String text : new String[] {"RST_STREAM closed stream. HTTP/2 error code: ENHANCE_YOUR_CALM", null}) {
      assertEquals("OUTCOME_UNKNOWN", exhausted(text).reason());
    }
  }

  private static CatamaranException exhausted(String text) {
    return CatamaranException.from(Status.RESOURCE_EXHAUSTED.withDescription(text).asRuntimeException());
  }

  @Test
  void sayWhyAConnectionFailed() {
    Status status = Status.UNAVAILABLE.withDescription("io exception")
        .withCause(new ConnectException("Connection refused: /127.0.0.1:7400"));
    assertEquals(
        "OUTCOME_UNKNOWN: The call failed with UNAVAILABLE: io exception (Connection refused: /127.0.0.1:7400)",
        CatamaranException.from(status.asRuntimeException()).getMessage());
  }
}
