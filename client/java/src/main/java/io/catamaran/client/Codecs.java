package io.catamaran.client;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.catamaran.v1.Compression;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPInputStream;
import net.jpountz.lz4.LZ4FrameInputStream;
import org.xerial.snappy.Snappy;

/**
 * Decompresses the records of a stored batch (docs/formats.md). It has no state. Only a nested class names a codec's
 * library, so this class also loads if the application has excluded that library.
 */
final class Codecs {
  private static final System.Logger LOG = System.getLogger("io.catamaran.client");

  /** What one batch can decompress to. None is larger, unless the brokers' limits.decompressed_bytes is. */
  static final int BYTES_MAX = 128 << 20;
  private static final int USUAL_RATIO = 4;
  private static final int GZIP_BUFFER_BYTES = 16 << 10;

  /** By their number in a batch. */
  private static final List<Compression> ALL = List.of(Compression.COMPRESSION_NONE, Compression.COMPRESSION_GZIP,
      Compression.COMPRESSION_SNAPPY, Compression.COMPRESSION_LZ4, Compression.COMPRESSION_ZSTD);

  /** Those whose library loads on this platform. */
  static final List<Compression> AVAILABLE = findAvailable();

  private Codecs() {}

  private static List<Compression> findAvailable() {
    List<Compression> available = new ArrayList<>();
    for (Compression codec : ALL) {
      try {
        if (codec == Compression.COMPRESSION_SNAPPY) SnappyLibrary.load();
        if (codec == Compression.COMPRESSION_LZ4) Lz4Library.open(InputStream.nullInputStream()).close();
        if (codec == Compression.COMPRESSION_ZSTD) ZstdLibrary.open(InputStream.nullInputStream()).close();
        available.add(codec);
      } catch (IOException | RuntimeException | Error e) { // snappy-java throws an Error of its own
        LOG.log(System.Logger.Level.DEBUG, "The brokers decode " + codec + ", since its library doesn't load", e);
      }
    }
    return List.copyOf(available);
  }

  /** Returns {@code section} itself if it isn't compressed. */
  static ByteBuffer decompress(int number, ByteBuffer section) throws IOException {
    if (number >= ALL.size() || !AVAILABLE.contains(ALL.get(number))) {
      throw new IOException("A record batch has the codec " + number + ", which the consumer hasn't asked for.");
    }
    Compression codec = ALL.get(number);
    if (codec == Compression.COMPRESSION_NONE) return section;
    byte[] input = new byte[section.remaining()];
    section.get(input);
    try {
      return codec == Compression.COMPRESSION_SNAPPY ? SnappyLibrary.decompress(input) : readAll(codec, input);
    } catch (IOException | RuntimeException e) { // the libraries report damage in both ways
      throw new IOException("A record batch with " + codec + " can't be decompressed: " + e, e);
    }
  }

  private static ByteBuffer readAll(Compression codec, byte[] input) throws IOException {
    try (InputStream in = open(codec, new ByteArrayInputStream(input))) {
      byte[] output = new byte[(int) Math.min((long) USUAL_RATIO * input.length, BYTES_MAX) + 1];
      int size = 0;
      while ((size += in.readNBytes(output, size, output.length - size)) == output.length) {
        requireWithinLimit(size);
        output = Arrays.copyOf(output, Math.min(2 * size, BYTES_MAX + 1));
      }
      return ByteBuffer.wrap(output, 0, size);
    }
  }

  private static InputStream open(Compression codec, InputStream in) throws IOException {
    if (codec == Compression.COMPRESSION_GZIP) return new GZIPInputStream(in, GZIP_BUFFER_BYTES);
    return codec == Compression.COMPRESSION_LZ4 ? Lz4Library.open(in) : ZstdLibrary.open(in);
  }

  private static void requireWithinLimit(long bytes) throws IOException {
    if (bytes > BYTES_MAX) throw new IOException("it has more than " + BYTES_MAX + " bytes");
  }

  private static final class Lz4Library {
    static InputStream open(InputStream in) throws IOException {
      return new LZ4FrameInputStream(in);
    }
  }

  private static final class ZstdLibrary {
    static InputStream open(InputStream in) throws IOException {
      return new ZstdInputStreamNoFinalizer(in, RecyclingBufferPool.INSTANCE);
    }
  }

  /** Reads the framing itself, since the library's stream allocates whatever a block claims. */
  private static final class SnappyLibrary {
    private static final ByteBuffer MAGIC = ByteBuffer.wrap(new byte[] {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0});
    private static final int FRAMING_BYTES = 16; // the magic and two versions

    static void load() {
      Snappy.maxCompressedLength(0);
    }

    static ByteBuffer decompress(byte[] input) throws IOException {
      List<ByteBuffer> blocks = blocksOf(input);
      long size = 0;
      for (ByteBuffer block : blocks) {
        size += Integer.toUnsignedLong(Snappy.uncompressedLength(input, block.position(), block.remaining()));
        requireWithinLimit(size);
      }
      byte[] output = new byte[(int) size];
      int at = 0;
      for (ByteBuffer block : blocks) at += Snappy.uncompress(input, block.position(), block.remaining(), output, at);
      return ByteBuffer.wrap(output);
    }

    /** The Kafka Java client frames its blocks. librdkafka writes one block without a frame. */
    private static List<ByteBuffer> blocksOf(byte[] input) {
      ByteBuffer in = ByteBuffer.wrap(input);
      if (input.length < FRAMING_BYTES || !ByteBuffer.wrap(input, 0, MAGIC.limit()).equals(MAGIC)) return List.of(in);
      List<ByteBuffer> blocks = new ArrayList<>();
      for (in.position(FRAMING_BYTES); in.hasRemaining();) {
        int bytes = in.getInt();
        blocks.add(ByteBuffer.wrap(input, in.position(), bytes)); // checks the bounds
        in.position(in.position() + bytes);
      }
      return blocks;
    }
  }
}
