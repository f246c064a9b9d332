// Publishes its language, and prints everything that the members of its cluster write.
// Usage: java -cp jna.jar Member.java [CLUSTER]. It leaves at Ctrl-C, or at the shared key "stop".

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.jna.Library;
import com.sun.jna.Native;
import com.sun.jna.Platform;
import com.sun.jna.Pointer;
import com.sun.jna.Structure;
import com.sun.jna.ptr.PointerByReference;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

public final class Member {
  static final int OK = 0, NOT_FOUND = 1, CLOSED = 12, CHANGE_SET = 1;
  static final long FOREVER = -1;
  static final String LIBRARY = Platform.isLinux() ? "libplasmid.so.0.1" : "plasmid";
  static final Plasmid C = Native.load(LIBRARY, Plasmid.class);

  /** The part of plasmid.h that this program uses. On a 64-bit JVM, a size_t is a long. */
  public interface Plasmid extends Library {
    int plasmid_config_new(PointerByReference config);
    int plasmid_config_set_cluster(Pointer config, byte[] name, long nameLen);
    int plasmid_node_from_env(Pointer defaults, PointerByReference node);
    int plasmid_node_owning_host(Pointer node, PointerByReference host);
    int plasmid_node_close(Pointer node);
    int plasmid_host_set(
        Pointer host, byte[] key, long keyLen, byte[] value, long valueLen, Pointer version);
    int plasmid_host_changes(Pointer host, Pointer options, PointerByReference changes);
    int plasmid_changes_next(Pointer changes, Change change);
    int plasmid_news_new(Pointer host, PointerByReference news);
    int plasmid_news_wait_uninterrupted(Pointer news, long timeoutMs);
    int plasmid_error_text(Pointer handle, int status, PointerByReference text);
    int plasmid_bytes_data(Pointer bytes, Slice data);
    void plasmid_config_free(Pointer config);
    void plasmid_node_free(Pointer node);
    void plasmid_host_free(Pointer host);
    void plasmid_changes_free(Pointer changes);
    void plasmid_news_free(Pointer news);
    void plasmid_bytes_free(Pointer bytes);
  }

  /** Bytes that the library lends. */
  @Structure.FieldOrder({"data", "len"})
  public static final class Slice extends Structure {
    public Pointer data;
    public long len;

    String text() {
      return len == 0 ? "" : new String(data.getByteArray(0, Math.toIntExact(len)), UTF_8);
    }
  }

  @Structure.FieldOrder({"kind", "shared", "participant", "key", "value", "version", "generation"})
  public static final class Change extends Structure {
    public int kind, shared;
    public Slice participant, key, value;
    public long version, generation;
  }

  /** Only `close` frees a handle, so the collector cannot free one in the middle of a call. */
  record Handle(Pointer pointer, Consumer<Pointer> free) implements AutoCloseable {
    /** Returns the handle that `create` writes. A failed handle is freed here. */
    static Handle of(ToIntFunction<PointerByReference> create, Consumer<Pointer> free) {
      var out = new PointerByReference();
      int status = create.applyAsInt(out);
      var handle = new Handle(out.getValue(), free);
      if (status == OK) return handle;
      try (handle) {
        throw handle.error(status);
      }
    }

    void check(int status) {
      if (status != OK) throw error(status);
    }

    RuntimeException error(int status) {
      var out = new PointerByReference();
      var slice = new Slice();
      boolean hasText =
          C.plasmid_error_text(pointer, status, out) == OK
              && C.plasmid_bytes_data(out.getValue(), slice) == OK;
      String text = hasText ? slice.text() : "status " + status;
      C.plasmid_bytes_free(out.getValue());
      return new RuntimeException(text);
    }

    @Override
    public void close() {
      free.accept(pointer);
    }
  }

  static void follow(Pointer host) {
    try (var news = Handle.of(out -> C.plasmid_news_new(host, out), C::plasmid_news_free);
        var changes =
            Handle.of(out -> C.plasmid_host_changes(host, null, out), C::plasmid_changes_free)) {
      var change = new Change();
      int status;
      while ((status = C.plasmid_news_wait_uninterrupted(news.pointer, FOREVER)) != CLOSED) {
        news.check(status);
        while ((status = C.plasmid_changes_next(changes.pointer, change)) == OK) {
          if (change.kind != CHANGE_SET) continue;
          String key = change.key.text();
          if (change.shared == 1 && key.equals("stop")) return;
          System.out.println(change.participant.text() + ": " + key + " is " + change.value.text());
        }
        if (status != NOT_FOUND) throw changes.error(status);
      }
    }
  }

  static Handle start(byte[] cluster) {
    try (var config = Handle.of(C::plasmid_config_new, C::plasmid_config_free)) {
      config.check(C.plasmid_config_set_cluster(config.pointer, cluster, cluster.length));
      return Handle.of(out -> C.plasmid_node_from_env(config.pointer, out), C::plasmid_node_free);
    }
  }

  public static void main(String[] args) {
    byte[] key = "language".getBytes(UTF_8), value = "Java".getBytes(UTF_8);
    var node = start((args.length > 0 ? args[0] : "shop").getBytes(UTF_8));
    // The hook also runs at Ctrl-C and SIGTERM, while `main` goes on. So nothing frees the node.
    Runnable close = () -> node.check(C.plasmid_node_close(node.pointer));
    Runtime.getRuntime().addShutdownHook(new Thread(close));
    try (var host =
        Handle.of(out -> C.plasmid_node_owning_host(node.pointer, out), C::plasmid_host_free)) {
      host.check(C.plasmid_host_set(host.pointer, key, key.length, value, value.length, null));
      follow(host.pointer);
    }
  }
}
