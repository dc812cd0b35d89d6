/**
 * Bundles the command line and the library into dist/bundle/, which needs no other package
 * (docs/decisions/074-one-package.md). Commands start several times faster, and users install a single package. Code
 * that only some commands need is in chunks that load on demand.
 */
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { rolldown } from 'rolldown'
import { isInPackage, packageOf } from './bundled-packages.js'
import { libraries } from './libraries.js'
import { declareBuiltins, libraryOutput, peer, writeLibraryEntries } from './library-entries.js'

const root = path.resolve(import.meta.dirname, '..', '..')

/** The sources of the programs that are started by path. */
const programs = {
  countersign: 'src/cli/main.ts',
  'analysis-worker': 'src/server/node/analysis/analysis-worker.ts',
  'scanner-worker': 'src/server/node/analysis/scanner-worker.js',
}

/** At these paths in dist/ the build writes a short script that loads the program. */
const starters = {
  countersign: 'src/cli/main.js',
  'analysis-worker': 'src/server/node/analysis/analysis-worker.js',
  'scanner-worker': 'src/server/node/analysis/scanner-worker.js',
}

/**
 * Each group becomes one chunk, with all its dependencies that no earlier group has. By default the bundler makes a
 * chunk for every set of commands that share code. `get` would load forty, and opening them takes longer than running
 * them.
 */
const chunkGroups = [
  { name: 'command-line', test: /[\\/]src[\\/]cli[\\/](program|process-environment)\.ts$/ },
  { name: 'connection', test: /[\\/]src[\\/]client[\\/]api[\\/](client|cluster-directory)\.ts$/ },
  { name: 'session', test: /[\\/]src[\\/]cli[\\/](local-files|node-news|people[\\/]own-key)\.ts$/ },
  { name: 'values', test: /[\\/]src[\\/]cli[\\/]values[\\/]get\.ts$/ },
  { name: 'unit', test: /[\\/]src[\\/]cli[\\/]daemons[\\/]exec\.ts$/ },
  { name: 'client', test: /[\\/]src[\\/]client[\\/]api[\\/]index\.ts$/ },
  { name: 'presentation', test: /[\\/]src[\\/]cli[\\/]present[\\/]/ },
].map((group, i, all) => ({ ...group, priority: all.length - i }))

/** Our only files with side effects on import. Any other file is dropped if nothing uses its exports. */
const hasSideEffects = /[\\/]wire[\\/](protobuf|without-long)\.ts$/

/**
 * Keeps paths relative to a source file working in the bundle. Our `import.meta.url` points to the file's unbundled
 * copy in dist/src/, and a package's `__dirname` and `__filename` point into dist/bundle/packages/.
 */
const relocatePaths = (changes) => ({
  name: 'relocate-paths',
  transform: {
    filter: { code: /\b(import\.meta\.url|__dirname|__filename)\b/ },
    handler(code, file) {
      if (isInPackage(file)) return relocateInPackage(code, file, changes)
      const compiled = `../${slashed(path.relative(root, file)).replace(/\.ts$/, '.js')}`
      const url = `new URL(${JSON.stringify(compiled)}, import.meta.url).href`
      return { code: code.replaceAll('import.meta.url', url), map: null }
    },
  },
})

function relocateInPackage(code, file, changes) {
  const { folder, name } = packageOf(file)
  const inner = slashed(path.relative(folder, file))
  const places = { __dirname: path.posix.dirname(inner), __filename: inner }
  const uncommented = code.replace(/^\s*(\*|\/\/).*/gm, '')
  // An ES module may declare these names itself, and a second declaration would fail the build.
  const used = Object.keys(places).filter(
    (word) => uncommented.includes(word) && !new RegExp(`(const|let|var)\\s+${word}\\b`).test(code),
  )
  if (used.length === 0) return undefined
  const statements = used.map((word) => {
    const place = path.posix.join('/packages', name, places[word])
    return `const ${word} = bundleFolder + ${JSON.stringify(place)};`
  })
  const note = `In ${inner}, the build points ${used.join(' and ')} into dist/bundle/packages/${name}/.`
  return changes.prepend(file, statements.join(''), note)
}

/** grpc-js needs this package only for its introspection services, and every command would have to load it. */
function isLeftOut(name, importer, changes) {
  if (name !== '@grpc/proto-loader' || packageOf(importer)?.name !== '@grpc/grpc-js') return false
  const note = `Its import of ${name} is not bundled, so its channelz and ORCA services cannot be used.`
  changes.declare(importer, note)
  return true
}

function slashed(name) {
  return name.split(path.sep).join('/')
}

/** Writes the bundles, and returns the source files that they contain. `changes` is told what is done to packages. */
export async function bundleProgram(dist, changes) {
  const dir = path.join(dist, 'bundle')
  // V8 takes compiled code only for scripts, so the bundles are CommonJS (src/cli/loader/).
  const script = {
    dir,
    format: 'cjs',
    dynamicImportInCjs: false,
    entryFileNames: '[name].cjs',
    chunkFileNames: '[name]-[hash].cjs',
  }
  const [ofPrograms, ofLoader, ofLibrary] = await Promise.all([
    bundle(programs, changes, {
      ...script,
      banner: "'use strict';const bundleFolder = __dirname;",
      codeSplitting: { groups: chunkGroups },
    }),
    bundle({ loader: 'src/cli/loader/load-bundle.ts' }, changes, { ...script, strict: true }),
    bundle(libraries, changes, { ...script, ...libraryOutput }, [declareBuiltins(changes)]),
  ])
  writeLibraryEntries(dir, ofLibrary)
  // `npm run chaos -- --without-sync` edits compiled files, and runs them through this entry point.
  const main = path.join(dist, 'src', 'cli', 'main')
  renameSync(`${main}.js`, `${main}.unbundled.js`)
  for (const [name, file] of Object.entries(starters)) {
    const started = path.join(dist, file)
    mkdirSync(path.dirname(started), { recursive: true })
    writeFileSync(started, starterOf(name, slashed(path.relative(path.dirname(started), dir))))
  }
  return [...ofPrograms, ...ofLoader, ...ofLibrary].flatMap(({ moduleIds = [] }) => moduleIds)
}

async function bundle(input, changes, how, plugins = []) {
  const made = await rolldown({
    cwd: root,
    input,
    platform: 'node',
    external: (name, importer = '') => name === peer || isLeftOut(name, importer, changes),
    treeshake: {
      moduleSideEffects: (file) => (isInPackage(file) ? undefined : hasSideEffects.test(file)),
    },
    // Silences a warning that one or two chunks could not be merged.
    checks: { ineffectiveChunkOptimization: false },
    plugins: [...plugins, relocatePaths(changes), changes.guard],
  })
  const { output } = await made.write({
    ...how,
    comments: false,
    // Names are kept for stack traces. White space is removed because it would be parsed at every start.
    minify: { compress: true, mangle: false, codegen: { removeWhitespace: true } },
    // A single non-ASCII character makes V8 store the whole file with two bytes per character.
    charset: 'ascii',
    sourcemap: true,
  })
  await made.close()
  return output
}

/**
 * Returns the script that loads a bundled program. A worker thread is terminated from outside, so it saves its code
 * cache right after loading.
 *
 * The command line cannot wait for src/base/process-signals.ts and crash.ts to load: until then SIGUSR1 would open Node's
 * debugger, and a damaged installation would end with exit code 1.
 */
function starterOf(name, folder) {
  const isWorker = name.endsWith('-worker')
  const load = `require('${folder}/loader.cjs').loadBundle(require.resolve('${folder}/${name}.cjs')${isWorker ? `, '${name}'` : ''})`
  const guarded = `process.on('SIGUSR1', () => {})
try {
  ${load}
} catch (thrown) {
  console.error('error INTERNAL: Countersign cannot be loaded: ' + String(thrown).split('\\n')[0])
  console.error('  next: Install it again, and use Node 20.19 or newer.')
  process.exit(70)
}`
  return `#!/usr/bin/env node
import { createRequire } from 'node:module'
const require = createRequire(import.meta.url)
${isWorker ? load : guarded}
`
}
