package io.catamaran.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.catamaran.client.StoredBatches.Form;
import io.catamaran.v1.RecordHeader;
import io.catamaran.v1.StoredRecord;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Decodes random batches, intact and damaged. {@code -Dseeds=N} tries more of them. */
class BatchDecoderTest {
  private static final int SEEDS = Integer.getInteger("seeds", 500);

  @Test
  void decodesTheExampleOfTheDocumentation() throws IOException {
    String page = Files.readString(Path.of("../../docs/formats.md"));
    ByteString.Output batch = ByteString.newOutput();
    for (String hex : page.split("```hex record-batch\n")[1].split("```")[0].replaceAll("#.*", "").split("\\s+")) {
      batch.write(Integer.parseInt(hex, 16));
    }
    assertEquals(
        List.of(
            TextFormat.parse("offset: 1000 leader_epoch: 7 timestamp_ms: 1700000000000 key: 'car-7' value: 'speed=42' "
                + "headers {key: 'unit' value: 'km/h'}", StoredRecord.class),
            TextFormat.parse("offset: 1001 leader_epoch: 7 timestamp_ms: 1699999999995 value: '' headers {key: 'n'}",
                StoredRecord.class)),
        decode(batch.toByteString().asReadOnlyByteBuffer()));
  }

  @Test
  void returnsTheRecordsThatWereEncoded() throws IOException {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      List<StoredRecord> records = randomRecords(random);
      boolean hasAppendTime = random.nextInt(4) == 0;
      int attributes = (hasAppendTime ? StoredBatches.LOG_APPEND_TIME : 0) | random.nextInt() & 0x50; // bits 4 and 6
      byte[] batch = StoredBatches.of(records, formOf(seed), attributes, random.nextInt(3));
      if (hasAppendTime) records.replaceAll(each -> each.toBuilder().setTimestampMs(StoredBatches.APPENDED_AT).build());
      ByteBuffer twice = ByteBuffer.allocate(2 * batch.length).put(batch).put(batch).flip();
      assertEquals(records, decode(twice), "seed " + seed);
      assertEquals(records, decode(twice), "seed " + seed);
      assertFalse(twice.hasRemaining());
    }
  }

  @Test
  void refusesABatchWithAChangedBitOrAMissingEnd() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      byte[] batch = StoredBatches.of(randomRecords(random), formOf(seed), 0, 0);
      assertRefused(Arrays.copyOf(batch, random.nextInt(batch.length)));
      batch[16 + random.nextInt(batch.length - 16)] ^= (byte) (1 << random.nextInt(8)); // from the magic on
      assertRefused(batch);
    }
  }

  /** Such a batch can be another valid one. But it must cause no other exception, also not later in a record. */
  @Test
  void survivesDamageUnderAValidCrc() {
    int refused = 0;
    for (int seed = 0; seed < 4 * SEEDS; seed++) {
      Random random = new Random(seed);
      byte[] batch = StoredBatches.of(randomRecords(random), formOf(seed), 0, 0);
      if (random.nextInt(4) == 0) batch = Arrays.copyOf(batch, batch.length + random.nextInt(14) - 7);
      for (int i = random.nextInt(3); i >= 0; i--) {
        batch[21 + random.nextInt(batch.length - 21)] = (byte) random.nextInt();
      }
      ByteBuffer in = ByteBuffer.wrap(StoredBatches.seal(batch));
      try {
        assertEquals(in.getInt(57), decode(in).size(), "seed " + seed);
      } catch (IOException e) {
        assertEquals(0, in.position());
        refused++;
      } catch (RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertTrue(refused > SEEDS, "only " + refused + " batches were refused");
  }

  @Test
  void refusesAMarkerAndOffsetsThatDoNotRise() {
    StoredRecord record = StoredRecord.getDefaultInstance();
    assertRefused(StoredBatches.of(List.of(record), Form.NONE, 0x30, 0));
    assertRefused(StoredBatches.of(List.of(record, record), Form.NONE, 0, 0));
  }

  /** The other forms share the code of one of these. */
  @ParameterizedTest
  @EnumSource(names = {"SNAPPY_FRAMED", "ZSTD_STREAMED"})
  void boundsWhatABatchDecompressesTo(Form form) throws IOException {
    ByteBuffer section = ByteBuffer.wrap(form.compress(new byte[Codecs.BYTES_MAX + 1]));
    IOException error = assertThrows(IOException.class, () -> Codecs.decompress(form.codec, section));
    assertTrue(error.getMessage().contains("more than " + Codecs.BYTES_MAX), error.getMessage());
  }

  @Test
  void asksOnlyForTheCodecsWhoseLibrariesLoad() throws Exception {
    assertEquals(5, Codecs.AVAILABLE.size());
    List<URL> path = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (!entry.matches(".*(snappy-java|lz4-java|zstd-jni).*")) path.add(Path.of(entry).toUri().toURL());
    }
    try (URLClassLoader without = new URLClassLoader(path.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Field available = without.loadClass(Codecs.class.getName()).getDeclaredField("AVAILABLE");
      available.setAccessible(true);
      assertEquals("[COMPRESSION_NONE, COMPRESSION_GZIP]", available.get(null).toString());
    }
  }

  private static Form formOf(int seed) {
    return Form.values()[seed % Form.values().length];
  }

  private static void assertRefused(byte[] batch) {
    assertThrows(IOException.class, () -> decode(ByteBuffer.wrap(batch)));
  }

  /** With the unused offsets that compaction leaves. */
  private static List<StoredRecord> randomRecords(Random random) {
    List<StoredRecord> records = new ArrayList<>();
    long offset = 2 + (random.nextLong() >>> 2 + random.nextInt(62));
    int leaderEpoch = random.nextInt(100);
    for (int count = 1 + random.nextInt(12); count > 0; count--) {
      offset += random.nextBoolean() ? 1 : 1 + random.nextInt(100_000);
      StoredRecord.Builder record = StoredRecord.newBuilder().setOffset(offset).setLeaderEpoch(leaderEpoch)
          .setTimestampMs(random.nextInt(5) == 0 ? -1 : random.nextLong() >>> 1 + random.nextInt(63));
      if (random.nextBoolean()) record.setKey(randomBytes(random));
      if (random.nextInt(4) > 0) record.setValue(randomBytes(random));
      while (random.nextInt(3) == 0) {
        RecordHeader.Builder header = record.addHeadersBuilder().setKey("\u00e4".repeat(random.nextInt(3)));
        if (random.nextBoolean()) header.setValue(randomBytes(random));
      }
      records.add(record.build());
    }
    return records;
  }

  /** Often empty, and sometimes longer than a block of a codec. */
  private static ByteString randomBytes(Random random) {
    byte[] bytes = new byte[random.nextInt(200) == 0 ? 70_000 : random.nextInt(3) * random.nextInt(50)];
    if (random.nextBoolean()) random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /** The records of the next batch, as an application sees them. */
  private static List<StoredRecord> decode(ByteBuffer batches) throws IOException {
    List<StoredRecord> records = new ArrayList<>();
    for (ConsumerRecord record : BatchDecoder.decode("cars", 0, batches)) {
      StoredRecord.Builder proto = StoredRecord.newBuilder().setOffset(record.offset())
          .setLeaderEpoch(record.leaderEpoch()).setTimestampMs(record.timestamp().toEpochMilli());
      if (record.key() != null) proto.setKey(ByteString.copyFrom(record.key()));
      if (record.value() != null) proto.setValue(ByteString.copyFrom(record.value()));
      for (Header header : record.headers()) proto.addHeaders(header.toProto());
      records.add(proto.build());
    }
    return records;
  }
}
