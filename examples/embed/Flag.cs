// Joins a cluster, and sets the shared key "sale".
// Usage: PLASMID_CLUSTER=shop dotnet run Flag.cs -- on

// With this setting, the build needs no packages.
#:property PublishAot=false

using System.Runtime.InteropServices;
using System.Text;

byte[] key = Encoding.UTF8.GetBytes("sale"), value = Encoding.UTF8.GetBytes(args[0]);
C.plasmid_node_from_env(0, out nint node);
C.plasmid_node_host(node, out nint host);
int status = C.plasmid_shared_set(host, key, key.Length, value, value.Length, out _);
C.plasmid_perror("Flag.cs", host, status);  // prints the error of any call above
C.plasmid_host_free(host);
C.plasmid_node_free(node);  // hands the write to other nodes, and leaves
return status == 0 ? 0 : 1;

// The part of plasmid.h that this program uses. Handles and lengths are native integers.
static class C {
  const string Lib = "libplasmid.so.0.1";  // "plasmid" on Windows and macOS

  [DllImport(Lib)] public static extern int plasmid_node_from_env(nint defaults, out nint node);
  [DllImport(Lib)] public static extern int plasmid_node_host(nint node, out nint host);
  [DllImport(Lib)] public static extern int plasmid_shared_set(
      nint host, byte[] key, nint keyLen, byte[] value, nint valueLen, out ulong version);
  [DllImport(Lib)] public static extern void plasmid_perror(string prefix, nint handle, int status);
  [DllImport(Lib)] public static extern void plasmid_host_free(nint host);
  [DllImport(Lib)] public static extern void plasmid_node_free(nint node);
}
