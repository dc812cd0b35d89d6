/**
 * Makes the command line and the library into a few files that need no other package: dist/bundle/
 * (docs/decisions/074-one-package.md). A command starts several times faster so, and installing Countersign
 * installs one package. What only some commands need is in files that they load. Called by bundle.js.
 */
import { renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { rolldown } from 'rolldown'
import { packageOf } from './bundled-packages.js'
import { libraries } from './libraries.js'

const root = path.resolve(import.meta.dirname, '..', '..')

/** Programs that are started by their path: a line there loads the bundled one. */
const programs = {
  countersign: 'src/cli/main.ts',
  'analysis-worker': 'src/node/analysis/analysis-worker.ts',
  'scanner-worker': 'src/node/analysis/scanner-worker.js',
}

/**
 * Each of these is one file with all that it needs and no earlier one has. Left alone, the bundler makes a file for
 * every set of commands that share something: `get` loaded forty, and opening them took longer than running them.
 */
const together = [
  { name: 'command-line', test: /[\\/]src[\\/]cli[\\/]program\.ts$/ },
  { name: 'client', test: /[\\/]src[\\/]client[\\/]index\.ts$/ },
  { name: 'presentation', test: /[\\/]src[\\/]cli[\\/]present[\\/]/ },
].map((group, i, all) => ({ ...group, priority: all.length - i }))

const isOfPackage = (file) => file.includes('node_modules')

/** The only files of ours that do something when they are loaded; the others are left out when nothing uses them. */
const actWhenLoaded = /[\\/]wire[\\/](protobuf|without-long)\.ts$/

/**
 * Code that opens files beside itself still finds them: ours is told where it was compiled one by one, and packages
 * find their own in dist/bundle/packages/.
 */
const ownPlace = {
  name: 'own-place',
  transform: {
    filter: { code: /\b(import\.meta\.url|__dirname)\b/ },
    handler(code, file) {
      if (!isOfPackage(file)) {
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

/**
 * libsodium is opened by the first signature that is checked: most commands check none. The package's own loader
 * brings a dozen others, for a platform that is not Node.
 */
const sodiumOnDemand = {
  name: 'sodium-on-demand',
  async resolveId(name, importer) {
    if (name !== 'sodium-native') return undefined
    const { id } = await this.resolve(name, importer, { skipSelf: true })
    return `${id}?on-demand`
  },
  load(id) {
    if (id.endsWith('?on-demand')) {
      const sodium = `require(${JSON.stringify(id.replace('?on-demand', ''))})`
      return `module.exports = new Proxy({}, { get: (_, name) => ${sodium}[name] })`
    }
    if (/[\\/]sodium-native[\\/]binding\.js$/.test(id)) {
      return "module.exports = require('node-gyp-build')(__dirname)"
    }
    return undefined
  },
}

/**
 * string-width makes a segmenter and patterns of whole Unicode classes when it is loaded: 40 ms, which a text in
 * ASCII has no use for. Here each is made when it is first needed. V8 reads the classes of a pattern that is written
 * out even when nothing runs it, so these become strings.
 */
const widthsOnDemand = {
  name: 'widths-on-demand',
  transform: {
    filter: { id: /[\\/]string-width[\\/]index\.js$/ },
    handler(code) {
      const names = []
      const onDemand = code.replace(
        /^const (\w+) = (?:\/(.+)\/(\w*)|(new Intl\.Segmenter\(\)));$/gm,
        (_, name, pattern, flags, segmenter) => {
          names.push(name)
          const value = segmenter ?? `new RegExp(${JSON.stringify(pattern)}, '${flags}')`
          return `let made_${name}; const get_${name} = () => (made_${name} ??= ${value});`
        },
      )
      if (!names.includes('segmenter'))
        throw new Error('string-width is written in another way now')
      const uses = new RegExp(`\\b(${names.join('|')})\\b`, 'g')
      return { code: onDemand.replace(uses, 'get_$1()'), map: null }
    },
  },
}

/**
 * In CommonJS the bundler hands everything from file to file through getters, of an object with so many that V8 makes
 * it a hash table: each call into another file would pay for both. What never changes becomes a plain property of a
 * prototype, which V8 keeps quick at any size and takes as constant.
 */
const constantExports = {
  name: 'constant-exports',
  renderChunk(code, _chunk, { format }) {
    if (format !== 'cjs') return undefined
    const declarations = /^(?:const|(?:async )?function\*?) ([\w$]+)|^var ([\w$]+) = class\b/gm
    const constants = new Set(
      [...code.matchAll(declarations)].map(([, one, other]) => one ?? other),
    )
    const getters =
      /^Object\.defineProperty\(exports, (['"][\w$]+['"]), \{\s+enumerable: true,\s+get: function ?\(\) \{\s+return ([\w$]+);\s+\}\s+\}\);$/gm
    const plain = []
    const rest = code.replace(getters, (getter, key, name) => {
      if (!constants.has(name)) return getter
      plain.push(`${key}: ${name}`)
      return ''
    })
    if (plain.length === 0) return undefined
    return { code: `${rest}\nObject.setPrototypeOf(exports, { ${plain.join(', ')} });`, map: null }
  },
}

function slashed(name) {
  return name.split(path.sep).join('/')
}

/** Returns the files that it was made from. */
export async function bundleProgram(dist) {
  const dir = path.join(dist, 'bundle')
  // V8 takes compiled code only for scripts, so the programs are CommonJS (src/cli/loader/).
  const script = {
    ...{ dir, format: 'cjs', dynamicImportInCjs: false },
    ...{ entryFileNames: '[name].cjs', chunkFileNames: '[name]-[hash].cjs' },
  }
  const files = await Promise.all([
    bundle(programs, {
      ...script,
      banner: "'use strict';const bundleFolder = __dirname;",
      codeSplitting: { groups: together },
    }),
    bundle({ loader: 'src/cli/loader/load-bundle.ts' }, { ...script, strict: true }),
    bundle(libraries, {
      ...{ dir, format: 'esm', chunkFileNames: '[name]-[hash].js' },
      banner: 'const bundleFolder = import.meta.dirname',
      codeSplitting: { groups: together.filter(({ name }) => name === 'client') },
    }),
  ])
  // For `npm run chaos`, which edits compiled files.
  const main = path.join(dist, 'src', 'cli', 'main')
  renameSync(`${main}.js`, `${main}.unbundled.js`)
  for (const [name, source] of Object.entries(programs)) {
    const started = path.join(dist, source.replace(/\.ts$/, '.js'))
    writeFileSync(started, starterOf(name, slashed(path.relative(path.dirname(started), dir))))
  }
  return files.flat()
}

async function bundle(input, how) {
  const made = await rolldown({
    cwd: root,
    input,
    platform: 'node',
    external: (name, importer) =>
      // Whoever uses our provider has it.
      name === '@openfeature/server-sdk' ||
      // For services of gRPC about itself, which nobody here offers.
      (name === '@grpc/proto-loader' && importer?.includes('grpc-js') === true),
    treeshake: {
      moduleSideEffects: (file) => (isOfPackage(file) ? undefined : actWhenLoaded.test(file)),
    },
    // It says that it could not save a file or two.
    checks: { ineffectiveChunkOptimization: false },
    plugins: [sodiumOnDemand, widthsOnDemand, ownPlace, constantExports],
  })
  const { output } = await made.write({
    ...how,
    comments: false,
    // Names stay, for the sake of stack traces. Blanks would be read at each start.
    minify: { compress: true, mangle: false, codegen: { removeWhitespace: true } },
    // One other character makes V8 keep, and read, all of its file in two bytes a character.
    charset: 'ascii',
    sourcemap: true,
  })
  await made.close()
  return output.flatMap(({ moduleIds = [] }) => moduleIds)
}

/** A thread is ended from outside, so its loader keeps what was compiled as soon as it is loaded. */
function starterOf(name, folder) {
  const job = name.endsWith('-worker') ? `, '${name}'` : ''
  return `#!/usr/bin/env node
import { createRequire } from 'node:module'
const require = createRequire(import.meta.url)
require('${folder}/loader.cjs').loadBundle(require.resolve('${folder}/${name}.cjs')${job})
`
}
