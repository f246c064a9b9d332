// A member of a cluster over UDP, like examples/udp.py. It prints all writes and failures.
// Usage: java -cp jna.jar Udp.java PORT SEED_PORT [FILE]. FILE becomes the key "file".

import com.sun.jna.*;
import java.io.IOException;
import java.net.*;
import java.nio.file.*;

public final class Udp {
  static final int NOT_FOUND = 1, CHANGE_SET = 1, CHANGE_FAIL = 10;
  static final NativeLibrary C = NativeLibrary.getInstance("plasmid");

  @Structure.FieldOrder({"kind", "shared", "id", "idLen", "key", "keyLen", "value", "len", "rest"})
  public static final class Change extends Structure {
    public int kind, shared;
    public Pointer id, key, value;
    public long idLen, keyLen, len;
    public long[] rest = new long[2];
  }

  /** Calls a function of plasmid.h, and throws at an error. On a 64-bit JVM, a size_t is a long. */
  static boolean call(String name, Object... arguments) {
    int status = C.getFunction("plasmid_" + name).invokeInt(arguments);
    if (status <= NOT_FOUND) return status != NOT_FOUND;
    Object handle = arguments[0] instanceof Pointer ? arguments[0] : null;
    C.getFunction("plasmid_perror").invokeVoid(new Object[] {name, handle, status});
    throw new IllegalStateException(name + " has failed");
  }

  static void print(Pointer bytes, long len, String end) throws IOException {
    System.out.write(bytes.getByteArray(0, (int) len));
    System.out.print(end);
  }

  public static void main(String[] args) throws IOException {
    var udp = new DatagramSocket(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[0])));
    String own = "127.0.0.1:" + args[0], seed = "127.0.0.1:" + args[1];
    Pointer[] host = {null}, changes = {null}, gossiper = {null};
    call("host_new", args[0], (long) args[0].length(), null, host);
    call("host_changes", host[0], null, changes);
    call("gossiper_new", host[0], own, (long) own.length(), null, gossiper);
    call("gossiper_add_seed", gossiper[0], seed, (long) seed.length());
    call("host_set", host[0], "load", 4L, "17", 2L, null);
    byte[] file = args.length > 2 ? Files.readAllBytes(Path.of(args[2])) : null;
    if (file != null) call("host_set", host[0], "file", 4L, file, (long) file.length, null);

    byte[] data = new byte[1200], to = new byte[255];
    long[] len = {0}, toLen = {0}, ms = {0};
    for (var change = new Change(); ; ) {
      while (call("changes_next", changes[0], change)) {
        if (change.kind == CHANGE_FAIL) print(change.id, change.idLen, ": failed\n");
        if (change.kind != CHANGE_SET) continue;
        print(change.id, change.idLen, ": ");
        print(change.key, change.keyLen, " is ");
        print(change.value, change.len, "\n");
      }
      long now = System.currentTimeMillis();
      call("gossiper_transmit", gossiper[0], data, 1200L, len, to, 255L, toLen, now);
      try {
        if (len[0] > 0) {
          var at = URI.create("udp://" + new String(to, 0, (int) toLen[0]));
          var address = new InetSocketAddress(at.getHost(), at.getPort());
          udp.send(new DatagramPacket(data, (int) len[0], address));
          continue;
        }
        call("gossiper_timeout", gossiper[0], ms);
        udp.setSoTimeout(Math.max(1, (int) ms[0]));
        var got = new DatagramPacket(data, data.length);
        udp.receive(got);
        String sender = got.getAddress().getHostAddress() + ":" + got.getPort();
        call("gossiper_receive", gossiper[0], data, (long) got.getLength(),
            sender, (long) sender.length(), System.currentTimeMillis());
      } catch (IOException | IllegalArgumentException ignored) {
        // Nothing has arrived, or a peer has an address that this socket cannot use.
      }
    }
  }
}
