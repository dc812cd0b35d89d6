/**
 * Bundles the command line and the library into dist/bundle/, which needs no other package
 * (docs/decisions/074-one-package.md). Commands start several times faster, and users install a single package. Code
 * that only some commands need is in chunks that load on demand.
 */
import { renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { rolldown } from 'rolldown'
import { packageOf } from './bundled-packages.js'
import { grpcClientParts } from './grpc-client-parts.js'
import { libraries } from './libraries.js'
import { libraryOutput, peer, writeLibraryEntries } from './library-entries.js'
import { packageEdits } from './package-edits.js'
import { widthsOnDemand } from './widths-on-demand.js'

const root = path.resolve(import.meta.dirname, '..', '..')

/** Programs that are started by path. At that path the build writes a short script that loads the bundled program. */
const programs = {
  countersign: 'src/cli/main.ts',
  'analysis-worker': 'src/node/analysis/analysis-worker.ts',
  'scanner-worker': 'src/node/analysis/scanner-worker.js',
}

/**
 * Each group becomes one chunk, with all its dependencies that no earlier group has. By default the bundler makes a
 * chunk for every set of commands that share code. `get` would load forty, and opening them takes longer than running
 * them.
 */
const chunkGroups = [
  { name: 'command-line', test: /[\\/]src[\\/]cli[\\/]program\.ts$/ },
  { name: 'connection', test: /[\\/]src[\\/]client[\\/](client|cluster-directory)\.ts$/ },
  { name: 'session', test: /[\\/]src[\\/]cli[\\/](local-files|node-news|people[\\/]own-key)\.ts$/ },
  { name: 'values', test: /[\\/]src[\\/]cli[\\/]values[\\/]get\.ts$/ },
  { name: 'unit', test: /[\\/]src[\\/]cli[\\/]daemons[\\/]exec\.ts$/ },
  { name: 'client', test: /[\\/]src[\\/]client[\\/]index\.ts$/ },
  { name: 'presentation', test: /[\\/]src[\\/]cli[\\/]present[\\/]/ },
].map((group, i, all) => ({ ...group, priority: all.length - i }))

/** The build fails if a plugin never finds the file that it rewrites in one of these packages. */
const notYetRewritten = new Set(['sodium-native', 'string-width'])

const isInPackage = (file) => file.includes('node_modules')

/** Our only files with side effects on import. Any other file is dropped if nothing uses its exports. */
const hasSideEffects = /[\\/]wire[\\/](protobuf|without-long)\.ts$/

/**
 * Keeps paths relative to a source file working in the bundle. Our `import.meta.url` points to the file's unbundled
 * copy in dist/src/, and a package's `__dirname` points into dist/bundle/packages/.
 */
const relocatePaths = {
  name: 'relocate-paths',
  transform: {
    filter: { code: /\b(import\.meta\.url|__dirname)\b/ },
    handler(code, file) {
      if (!isInPackage(file)) {
        const compiled = `../${slashed(path.relative(root, file)).replace(/\.ts$/, '.js')}`
        const url = `new URL(${JSON.stringify(compiled)}, import.meta.url).href`
        return { code: code.replaceAll('import.meta.url', url), map: null }
      }
      if (!code.includes('__dirname')) return undefined
      const { folder, name } = packageOf(file)
      const place = `/packages/${name}/${slashed(path.relative(folder, path.dirname(file)))}`
      return {
        code: `const __dirname = bundleFolder + ${JSON.stringify(place)};${code}`,
        map: null,
      }
    },
  },
}

/** Replaces the loader of sodium-native, which pulls in a dozen packages for another runtime. */
const sodiumLoader = {
  name: 'sodium-loader',
  load: {
    filter: { id: /[\\/]sodium-native[\\/]binding\.js$/ },
    handler() {
      notYetRewritten.delete('sodium-native')
      return "module.exports = require('node-gyp-build')(__dirname)"
    },
  },
}

/** Applies widths-on-demand.js to string-width. */
const lazyWidths = {
  name: 'widths-on-demand',
  transform: {
    filter: { id: /[\\/]string-width[\\/]index\.js$/ },
    handler(code) {
      notYetRewritten.delete('string-width')
      return { code: widthsOnDemand(code), map: null }
    },
  },
}

function slashed(name) {
  return name.split(path.sep).join('/')
}

/** Writes the bundles, and returns the source files that they contain. */
export async function bundleProgram(dist) {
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
    bundle(programs, {
      ...script,
      banner: "'use strict';const bundleFolder = __dirname;",
      codeSplitting: { groups: chunkGroups },
    }),
    bundle({ loader: 'src/cli/loader/load-bundle.ts' }, { ...script, strict: true }),
    bundle(libraries, { ...script, ...libraryOutput }),
  ])
  writeLibraryEntries(dir, ofLibrary)
  if (notYetRewritten.size > 0) {
    throw new Error(
      `bundle-program.js found no file to rewrite in ${[...notYetRewritten].join(', ')}.`,
    )
  }
  // `npm run chaos -- --without-sync` edits compiled files, and runs them through this entry point.
  const main = path.join(dist, 'src', 'cli', 'main')
  renameSync(`${main}.js`, `${main}.unbundled.js`)
  for (const [name, source] of Object.entries(programs)) {
    const started = path.join(dist, source.replace(/\.ts$/, '.js'))
    writeFileSync(started, starterOf(name, slashed(path.relative(path.dirname(started), dir))))
  }
  return [...ofPrograms, ...ofLoader, ...ofLibrary].flatMap(({ moduleIds = [] }) => moduleIds)
}

async function bundle(input, how) {
  const made = await rolldown({
    cwd: root,
    input,
    platform: 'node',
    external: (name, importer) =>
      name === peer ||
      // grpc-js needs this only for its own introspection services, which we do not offer.
      (name === '@grpc/proto-loader' && importer?.includes('grpc-js') === true),
    treeshake: {
      moduleSideEffects: (file) => (isInPackage(file) ? undefined : hasSideEffects.test(file)),
    },
    // Silences a warning that one or two chunks could not be merged.
    checks: { ineffectiveChunkOptimization: false },
    plugins: [grpcClientParts, sodiumLoader, lazyWidths, packageEdits, relocatePaths],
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
