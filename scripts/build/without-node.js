/**
 * The page shares folders with the commands. This plugin lets it use those of their exports that run in a browser, and
 * fails the build if it uses one that needs Node.js.
 */
import { readFileSync } from 'node:fs'

const needsNode = /^(node:|@grpc\/|protobufjs|undici$|sodium-native$)/

/** @param {string} cryptoFile The part of `node:crypto` that we have for browsers. */
export function withoutNode(cryptoFile) {
  const exported = readFileSync(cryptoFile, 'utf8').matchAll(
    /^export (?:function|const|\{) (\w+)/gm,
  )
  const offered = new Set([...exported].map(([, name]) => name))
  return {
    name: 'without-node',
    resolveId: {
      filter: { id: needsNode },
      handler: (name, importer) =>
        name === 'node:crypto' && cryptoNamesIn(importer).every((one) => offered.has(one))
          ? cryptoFile
          : { id: name, external: true, moduleSideEffects: false },
    },
    generateBundle(_options, files) {
      for (const { fileName, moduleIds = [], imports = [], dynamicImports = [] } of Object.values(
        files,
      )) {
        const needed = [...imports, ...dynamicImports].filter((name) => needsNode.test(name))
        if (needed.length === 0) continue
        const users = moduleIds.filter((id) =>
          needed.some((name) => this.getModuleInfo(id)?.importedIds.includes(name)),
        )
        this.error(`The page needs ${needed.join(', ')}, for ${users.join(', ') || fileName}.`)
      }
    },
  }
}

function cryptoNamesIn(file) {
  const [, list = ''] =
    /import \{([^}]*)\} from 'node:crypto'/.exec(readFileSync(file, 'utf8')) ?? []
  return list
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '' && !name.startsWith('type '))
}
