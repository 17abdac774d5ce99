package distdb.spec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import tla2sany.st.Location;
import util.FilenameToStream;

/**
 * The files that TLC reads: generated ones, the modules beside the specification, and the standard
 * modules.
 *
 * <p>TLC reads only real files, and the simulator ends this process with SIGKILL. So TLC gets
 * copies that are unlinked as they are opened, under their names in /proc/self/fd.
 */
final class Sources implements FilenameToStream {
  private static final String STANDARD_MODULES = "/tla2sany/StandardModules/";
  private static final Pattern HEADER = Pattern.compile("---- *MODULE");

  private final Path module;
  private final Map<String, String> texts = new HashMap<>();
  private final Map<String, File> copies = new HashMap<>();
  private final List<OutputStream> keptOpen = new ArrayList<>();
  private String lastModule;
  private UserError error;

  Sources(Path module) {
    this.module = module;
  }

  /** The text of a file, without a byte order mark, and with Unix line ends. */
  static String read(Path file) {
    try {
      byte[] bytes = Files.readAllBytes(file);
      if (bytes.length >= 2 && (bytes[0] & 0xfe) == 0xfe && (bytes[1] & 0xfe) == 0xfe) {
        throw new UserError("%s is in UTF-16; save it as UTF-8", file);
      }
      String text = new String(bytes, UTF_8).replace("\r\n", "\n").replace('\r', '\n');
      return (text.startsWith("\uFEFF") ? text.substring(1) : text) + "\n";
    } catch (IOException _) {
      throw new UserError("cannot read %s; check its path and permissions", file);
    }
  }

  void add(String file, String text) {
    texts.put(file, text);
  }

  /** The module that TLC has opened last, which is the one with the error if parsing fails. */
  String lastModule() {
    return lastModule;
  }

  Path pathOf(String moduleName) {
    return module.resolveSibling(moduleName + ".tla");
  }

  /** FILE:LINE. */
  String place(Location location) {
    return location.source() + ".tla:" + location.beginLine();
  }

  /** The source text at a location, on one line, and cut if it is long. */
  String quote(Location location) {
    String[] lines = texts.getOrDefault(location.source() + ".tla", "").split("\n", -1);
    var text = new StringBuilder();
    int last = Math.min(location.endLine(), lines.length);
    for (int number = Math.max(1, location.beginLine()); number <= last; number++) {
      String line = expandTabs(lines[number - 1]);
      int from = number == location.beginLine() ? location.beginColumn() - 1 : 0;
      int to = number == location.endLine() ? location.endColumn() : line.length();
      to = Math.min(to, line.length());
      text.append(line.substring(Math.min(from, to), to).replaceFirst("\\\\\\*.*", "")).append(' ');
    }
    return StateText.cut(text.toString().strip().replaceAll("\\s+", " "), 160);
  }

  /** TLC counts columns with a tab stop at every eighth. */
  private static String expandTabs(String line) {
    var expanded = new StringBuilder();
    for (char each : line.toCharArray()) {
      expanded.repeat(each == '\t' ? ' ' : each, each == '\t' ? 8 - expanded.length() % 8 : 1);
    }
    return expanded.toString();
  }

  @Override
  public File resolve(String name, boolean isModule) {
    try {
      return find(isModule && !name.endsWith(".tla") ? name + ".tla" : name, isModule);
    } catch (UserError e) {
      error = e;
      throw e;
    }
  }

  /** Why a file could not be read, or null. TLC's parser catches all exceptions. */
  UserError error() {
    return error;
  }

  private File find(String file, boolean isModule) {
    if (isModule && !texts.containsKey(file)) {
      String text = findModule(file);
      if (text == null) {
        return null;
      }
      texts.put(file, text);
      lastModule = file.substring(0, file.length() - ".tla".length());
    }
    return texts.containsKey(file) ? copies.computeIfAbsent(file, this::copy) : null;
  }

  @Override
  public String getFullPath() {
    return String.valueOf(module.toAbsolutePath().getParent());
  }

  @Override
  public boolean isStandardModule(String name) {
    return !Files.exists(pathOf(name))
        && Sources.class.getResource(STANDARD_MODULES + name + ".tla") != null;
  }

  private String findModule(String file) {
    if (Files.exists(module.resolveSibling(file))) {
      String text = read(module.resolveSibling(file));
      if (!HEADER.matcher(text).find()) {
        throw new UserError(
            "%s holds no module; begin it with a line such as `---- MODULE Name ----`",
            module.resolveSibling(file));
      }
      return text;
    }
    try (InputStream standard = Sources.class.getResourceAsStream(STANDARD_MODULES + file)) {
      return standard == null ? null : new String(standard.readAllBytes(), UTF_8);
    } catch (IOException _) {
      return null;
    }
  }

  private File copy(String file) {
    String folder = System.getenv().getOrDefault("TMPDIR", "");
    folder = folder.isEmpty() ? "/tmp" : folder;
    String name = "distdb-spec-" + ProcessHandle.current().pid() + "-" + System.nanoTime();
    try {
      OutputStream out =
          Files.newOutputStream(Path.of(folder, name), CREATE_NEW, WRITE, DELETE_ON_CLOSE);
      keptOpen.add(out);
      out.write(texts.get(file).getBytes(UTF_8));
      return new Copy(descriptorOf(name));
    } catch (IOException _) {
      throw new UserError("cannot create a file in %s; set TMPDIR to another folder", folder);
    }
  }

  private static Path descriptorOf(String name) throws IOException {
    try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors) {
        try {
          if (Files.readSymbolicLink(descriptor).toString().contains(name)) {
            return descriptor;
          }
        } catch (IOException _) {
          // Another thread of the JVM has closed it.
        }
      }
    }
    throw new IOException(name + " is not open");
  }

  private static final class Copy extends File {
    private static final long serialVersionUID = 1;

    Copy(Path path) {
      super(path.toString());
    }

    /** TLC would parse a module again, from a closed stream, if it were as new as its parse. */
    @Override
    public long lastModified() {
      return 0;
    }
  }
}
