// A member of a cluster over UDP, like examples/udp.py. It prints writes, failures and departures.
// Usage: java -cp jna.jar Udp.java ADDRESS SEED [FILE]. FILE becomes the key "file".
// The variable PLASMID_SECRETS has the secret of the cluster.

import com.sun.jna.*;
import java.io.IOException;
import java.net.*;
import java.nio.file.*;

public final class Udp {
  static final int NOT_FOUND = 1, CHANGE_SET = 1, CHANGE_LEAVE = 4, CHANGE_FAIL = 10;
  static final String LIBRARY = Platform.isLinux() ? "libplasmid.so.0.1" : "plasmid";
  static final NativeLibrary C = NativeLibrary.getInstance(LIBRARY);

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

  static InetSocketAddress resolve(String address) throws UnknownHostException {
    var uri = URI.create("udp://" + address);
    if (uri.getHost() == null) throw new UnknownHostException(address);
    return new InetSocketAddress(InetAddress.getByName(uri.getHost()), uri.getPort());
  }

  /** Spells an address as C and Python do. In IPv6, "::" replaces the longest run of zeros. */
  static String spell(InetSocketAddress address) {
    String ip = address.getAddress().getHostAddress();
    for (int zeros = 8; zeros > 1 && !ip.contains("::"); zeros--) {
      ip = ip.replaceFirst("(^|:)0" + ":0".repeat(zeros - 1) + "(:|$)", "::");
    }
    return (ip.contains(":") ? "[" + ip + "]" : ip) + ":" + address.getPort();
  }

  public static void main(String[] args) throws IOException {
    String secrets = System.getenv().getOrDefault("PLASMID_SECRETS", "");
    if (secrets.isEmpty()) throw new IllegalArgumentException("set PLASMID_SECRETS");
    String own = spell(resolve(args[0])), seed = spell(resolve(args[1]));
    var udp = new DatagramSocket(resolve(own));
    Pointer[] config = {null}, host = {null}, changes = {null}, gossiper = {null};
    call("config_new", (Object) config);
    call("config_set_cluster", config[0], "shop", 4L);
    call("config_set_text", config[0], "secrets", 7L, secrets, (long) secrets.length());
    call("host_new", own, (long) own.length(), config[0], host);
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
        if (change.kind == CHANGE_LEAVE) print(change.id, change.idLen, ": left\n");
        if (change.kind != CHANGE_SET) continue;
        print(change.id, change.idLen, ": ");
        print(change.key, change.keyLen, " is ");
        print(change.value, change.len, "\n");
      }
      long now = System.currentTimeMillis();
      call("gossiper_transmit", gossiper[0], data, 1200L, len, to, 255L, toLen, now);
      try {
        if (len[0] > 0) {
          var address = resolve(new String(to, 0, (int) toLen[0]));
          udp.send(new DatagramPacket(data, (int) len[0], address));
          continue;
        }
        call("gossiper_timeout", gossiper[0], ms);
        udp.setSoTimeout(Math.max(1, (int) ms[0]));
        var got = new DatagramPacket(data, data.length);
        udp.receive(got);
        String sender = spell((InetSocketAddress) got.getSocketAddress());
        call("gossiper_receive", gossiper[0], data, (long) got.getLength(),
            sender, (long) sender.length(), System.currentTimeMillis());
      } catch (IOException | IllegalArgumentException ignored) {
        // Nothing has arrived, or a peer has an address that this socket cannot use.
      }
    }
  }
}
