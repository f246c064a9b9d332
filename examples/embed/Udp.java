// A member of a cluster over UDP, like examples/udp.py. It prints writes, failures and departures.
//
// Usage: PLASMID_SECRETS=... [PLASMID_ID=...] java -cp jna.jar Udp.java ADDRESS SEED[,...] [FILE]
//
// Give all members the same seeds: the addresses of two or three of them.
// FILE becomes the key "file". Without PLASMID_ID, the member gets a new id at each start.

import com.sun.jna.*;
import java.io.IOException;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.util.UUID;

public final class Udp {
  static final int NOT_FOUND = 1, CHANGE_SET = 1, CHANGE_LEAVE = 4, CHANGE_FAIL = 10;
  static final String LIBRARY = Platform.isLinux() ? "libplasmid.so.0.1" : "plasmid";
  static final NativeLibrary C = NativeLibrary.getInstance(LIBRARY);
  static long quietUntil;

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

  static DatagramSocket openSocket(String name) throws IOException {
    var own = resolve(name);
    // Debian resolves the machine's own name to 127.0.1.1, which other machines cannot reach.
    if (spell(own).startsWith("127.0.1.1:") && !name.equals(spell(own))) {
      return new DatagramSocket(own.getPort());
    }
    return new DatagramSocket(own);
  }

  /** A datagram that cannot be sent is like one that is lost, so the member goes on. */
  static void sendTo(DatagramSocket udp, String address, byte[] datagram, int len) {
    try {
      udp.send(new DatagramPacket(datagram, len, resolve(address)));
    } catch (IOException | IllegalArgumentException error) {
      // A member keeps trying addresses that it cannot reach, so print one line a minute.
      if (System.currentTimeMillis() < quietUntil) return;
      quietUntil = System.currentTimeMillis() + 60_000;
      System.err.println("cannot send to " + address + ": " + error);
    }
  }

  public static void main(String[] args) throws IOException {
    String secrets = System.getenv().getOrDefault("PLASMID_SECRETS", "");
    if (secrets.isEmpty()) throw new IllegalArgumentException("set PLASMID_SECRETS");
    String own = spell(resolve(args[0]));
    var udp = openSocket(args[0]);
    // The address alone is no unique id, because two sites can have the same private address.
    String id = System.getenv().getOrDefault("PLASMID_ID", "");
    if (id.isEmpty()) id = UUID.randomUUID().toString().substring(0, 8) + "@" + args[0];
    byte[] idBytes = id.getBytes(StandardCharsets.UTF_8);
    Pointer[] config = {null}, host = {null}, changes = {null}, gossiper = {null};
    call("config_new", (Object) config);
    call("config_set_cluster", config[0], "shop", 4L);
    call("config_set_text", config[0], "secrets", 7L, secrets, (long) secrets.length());
    call("host_new", idBytes, (long) idBytes.length, config[0], host);
    call("host_changes", host[0], null, changes);
    call("gossiper_new", host[0], own, (long) own.length(), null, gossiper);
    for (String name : args[1].split(",", -1)) {
      String seed = spell(resolve(name));
      call("gossiper_add_seed", gossiper[0], seed, (long) seed.length());
    }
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
      if (len[0] > 0) {
        sendTo(udp, new String(to, 0, (int) toLen[0]), data, (int) len[0]);
        continue;
      }
      try {
        call("gossiper_timeout", gossiper[0], ms);
        udp.setSoTimeout(Math.max(1, (int) ms[0]));
        var got = new DatagramPacket(data, data.length);
        udp.receive(got);
        String sender = spell((InetSocketAddress) got.getSocketAddress());
        call("gossiper_receive", gossiper[0], data, (long) got.getLength(),
            sender, (long) sender.length(), System.currentTimeMillis());
      } catch (SocketTimeoutException ignored) {
        // Nothing has arrived.
      }
    }
  }
}
