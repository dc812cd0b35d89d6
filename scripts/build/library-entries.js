/**
 * Writes the ES modules that the package exports. They take their values from scripts, because V8 takes compiled code only
 * for those (src/cli/loader/). A user's bundler finds the same scripts through plain `require` calls.
 */
import { writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import path from 'node:path'
import { isInPackage } from './bundled-packages.js'

/** Users of the OpenFeature provider install this package themselves. */
export const peer = '@openfeature/server-sdk'

/** Output options for the library's scripts. */
export const libraryOutput = {
  // A user's bundle may have no folder. No binary can lie below Node's own file, so the fallbacks are used.
  banner:
    "'use strict';const bundleFolder = typeof __dirname === 'string' ? __dirname : process.execPath;",
  // `require` would load a second copy of the peer, so the entry passes on the one that it has imported.
  paths: { [peer]: '../bundle/peer.cjs' },
  plugins: [{ name: 'builtins-without-require', renderChunk: builtinsWithoutRequire }],
}

/** A user's bundle has no `require` if it is an ES module. */
function builtinsWithoutRequire(code) {
  const replaced = code.replace(/(?<![\w.$])require\("([\w:/]+)"\)/g, (call, name) =>
    isBuiltin(name) ? `(process.getBuiltinModule?.("${name}") ?? ${call})` : call,
  )
  return { code: replaced, map: null }
}

/** A plugin that declares for which packages `builtinsWithoutRequire` changes the bundled code. */
export const declareBuiltins = (changes) => ({
  name: 'declare-builtins',
  resolveId(name, importer = '') {
    if (!isBuiltin(name) || !isInPackage(importer)) return
    const note =
      "In the library, it gets Node's modules from process.getBuiltinModule where that exists, instead of require."
    changes.declare(importer, note)
  },
})

export function writeLibraryEntries(dir, chunks) {
  const write = (name, text) => writeFileSync(path.join(dir, name), text)
  const entries = chunks.filter(({ isEntry }) => isEntry)
  for (const entry of entries) write(`${entry.name}.js`, entryOf(entry))
  write('library.cjs', libraryOf(entries))
  write('peer.cjs', 'module.exports = {}\n')
}

const passPeerOn = `import * as imported from '${peer}'
import peer from './peer.cjs'
Object.assign(peer, imported)
`

const entryOf = ({ name, exports }) => `import library from './library.cjs'
${name === 'openfeature' ? passPeerOn : ''}export const { ${exports.join(', ')} } = library.${name}()
`

const libraryOf = (entries) => `'use strict'
// In a user's bundle, this module has no file.
const isInstalled = module.filename?.endsWith('library.cjs')
const load = isInstalled ? require('./loader.cjs').libraryLoader(module.filename) : null
${entries.map(({ name }) => `exports.${name} = () => (load ? load('${name}.cjs') : require('./${name}.cjs'))`).join('\n')}
`
