/**
 * The variables through which a setting could choose the code that a loader, shell or runtime runs, or the servers that
 * it trusts. No such list is complete, because any program can give a variable that meaning.
 */
const names = [
  // Loaders and the C library.
  'LD_.* DYLD_.* LDR_.* LIBPATH SHLIB_PATH GCONV_PATH GLIBC_TUNABLES LOCPATH NLSPATH HOSTALIASES',
  // Shells, and the places where programs look for their start-up files.
  'PATH PATHEXT COMSPEC SHELL ENV BASH_.* BASHOPTS SHELLOPTS IFS CDPATH FPATH PS[0-4] PROMPT_COMMAND ZDOTDIR',
  'HOME XDG_(CONFIG|DATA)_(HOME|DIRS)',
  // Commands that other programs start.
  'EDITOR VISUAL PAGER MANPAGER BROWSER LESSOPEN LESSCLOSE (SSH|SUDO)_ASKPASS RSYNC_RSH TAR_OPTIONS MAKEFLAGS MAKEFILES',
  'GIT_(SSH.*|CONFIG.*|EXEC_PATH|ASKPASS|EDITOR|PAGER|EXTERNAL_DIFF|PROXY_COMMAND|DIR|TEMPLATE_DIR) KUBECONFIG',
  // Runtimes.
  'NODE_(OPTIONS|PATH|REPL_EXTERNAL_MODULE) YARN_.* BUN_OPTIONS',
  'PYTHON(PATH|HOME|STARTUP|USERBASE|INSPECT|WARNINGS|BREAKPOINT|EXECUTABLE|PLATLIBDIR|PYCACHEPREFIX) PIP_.* GUNICORN_CMD_ARGS',
  '.*JAVA_(TOOL_)?OPT(ION)?S JAVA_HOME CLASSPATH (JVM|CATALINA|MAVEN|GRADLE|SBT)_OPTS',
  'PERL5?(LIB|OPT|DB) RUBY(LIB|OPT|PATH) GEM_(HOME|PATH) BUNDLE_GEMFILE PHPRC PHP_INI_SCAN_DIR LUA_(INIT|C?PATH).*',
  'DOTNET_(STARTUP_HOOKS|ADDITIONAL_DEPS|ROOT) COR(ECLR)?_(PROFILER.*|ENABLE_PROFILING) ERL_([AZ]?FLAGS|LIBS) ELIXIR_ERL_OPTIONS',
  'GOFLAGS RUSTC_WRAPPER R_PROFILE.* TCLLIBPATH GTK_MODULES QT_PLUGIN_PATH OPENSSL_(CONF|ENGINES|MODULES)',
  // Trust.
  'SSL_CERT_(FILE|DIR) (CURL|REQUESTS)_CA_BUNDLE NODE_(EXTRA_CA_CERTS|TLS_REJECT_UNAUTHORIZED) COUNTERSIGN_.*',
]

const form = new RegExp(`^(${names.join(' ').replaceAll(' ', '|')})$`)

/** Only Windows and npm ignore the case of names, so elsewhere a setting may be called `path` or `env`. */
export function canRunCode(name: string, platform = process.platform): boolean {
  return /^npm_config_/i.test(name) || form.test(platform === 'win32' ? name.toUpperCase() : name)
}
