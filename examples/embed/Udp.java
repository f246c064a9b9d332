// A host without a node: it gossips with one peer over UDP, like examples/udp.py. It copies the
// peer's key "file" to its own key "copy". Usage: java -cp jna.jar Udp.java PORT PEER_PORT

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.jna.Library;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import com.sun.jna.ptr.PointerByReference;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.SocketTimeoutException;
import java.util.Arrays;

public final class Udp {
  static final int OK = 0, BUDGET = 1200;
  static final Plasmid C = Native.load("plasmid", Plasmid.class);

  /** The part of plasmid.h that this program uses. On a 64-bit JVM, a size_t is a long. */
  public interface Plasmid extends Library {
    int plasmid_host_new(byte[] id, long idLen, Pointer config, PointerByReference host);
    int plasmid_host_tick(Pointer host, long nowMs);
    int plasmid_host_set(
        Pointer host, byte[] key, long keyLen, byte[] value, long valueLen, long[] version);
    int plasmid_host_get_from(
        Pointer host, byte[] id, long idLen, byte[] key, long keyLen,
        byte[] out, long cap, long[] len);
    int plasmid_host_initiate(Pointer host, byte[] out, long cap, long[] len);
    int plasmid_host_receive(
        Pointer host, byte[] in, long inLen, byte[] out, long cap, long[] len, int[] again);
    void plasmid_perror(String prefix, Pointer handle, int status);
  }

  static void check(Pointer host, int status) {
    C.plasmid_perror("udp", host, status);
    if (status != OK) System.exit(1);
  }

  public static void main(String[] args) throws IOException {
    byte[] id = args[0].getBytes(UTF_8), peer = args[1].getBytes(UTF_8);
    byte[] file = "file".getBytes(UTF_8), copy = "copy".getBytes(UTF_8), copied = null;
    byte[] message = new byte[BUDGET], value = new byte[1 << 20];
    var created = new PointerByReference();
    int status = C.plasmid_host_new(id, id.length, null, created);
    Pointer host = created.getValue();
    check(host, status);

    var own = new InetSocketAddress("127.0.0.1", Integer.parseInt(args[0]));
    try (var udp = new DatagramSocket(own)) {
      udp.connect(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[1])));
      for (long nextRound = 0; ; ) {
        long[] len = {0};
        int[] again = {0};
        long now = System.currentTimeMillis();
        try {
          if (now >= nextRound) {
            nextRound = now + 1000;
            check(host, C.plasmid_host_tick(host, now));
            check(host, C.plasmid_host_initiate(host, message, BUDGET, len));
          } else {
            var got = new DatagramPacket(new byte[1 << 16], 1 << 16);
            udp.setSoTimeout((int) (nextRound - now));
            udp.receive(got);
            byte[] in = got.getData();
            status = C.plasmid_host_receive(host, in, got.getLength(), message, BUDGET, len, again);
            C.plasmid_perror("udp", host, status); // a refused datagram changes nothing
            if (again[0] != 0) nextRound = now; // the peer has more to send
          }
          if (len[0] > 0) udp.send(new DatagramPacket(message, (int) len[0]));
        } catch (SocketTimeoutException | PortUnreachableException quiet) {
          continue; // a later round repairs any loss
        }

        if (C.plasmid_host_get_from(host, peer, peer.length, file, 4, value, 1 << 20, len) == OK
            && !Arrays.equals(copied, Arrays.copyOf(value, (int) len[0]))) {
          copied = Arrays.copyOf(value, (int) len[0]);
          check(host, C.plasmid_host_set(host, copy, copy.length, copied, copied.length, null));
        }
      }
    }
  }
}
