/** Pins the core (docs/internals/core.md), so that it grows only by a visible decision. */
import path from 'node:path'
import { build } from 'esbuild'
import t from 'tap'
import { readRepositoryFile, repositoryFilesIn, repositoryRoot } from '../support/repository.js'
import { findHiddenState } from './hidden-state.js'

/** Returns the files and the packages that importing these files loads. Imports of types load nothing. */
async function findLoaded(
  ...entryPoints: string[]
): Promise<{ readonly files: readonly string[]; readonly packages: readonly string[] }> {
  const { metafile } = await build({
    absWorkingDir: repositoryRoot,
    entryPoints,
    outdir: 'unused',
    write: false,
    bundle: true,
    metafile: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
  })
  const imports = Object.values(metafile.inputs).flatMap((input) => input.imports)
  // `<runtime>` stands for esbuild's own helpers.
  const packages = imports
    .filter(({ external, path }) => external === true && path !== '<runtime>')
    .map(({ path }) => path)
  return { files: Object.keys(metafile.inputs).sort(), packages: [...new Set(packages)].sort() }
}

const parts = {
  apply: await findLoaded('src/core/state-machine/machine.ts'),
  restore: await findLoaded('src/core/state-machine/epoch/begin-epoch.ts'),
  verifier: await findLoaded(
    'src/client/api/proven-reads.ts',
    'src/client/api/proofs.ts',
    'src/client/api/proven-cursor.ts',
  ),
}
const coreFiles = [...new Set(Object.values(parts).flatMap(({ files }) => files))].sort()
const page = readRepositoryFile('docs/internals/core.md')

await t.test('the core loads exactly the files in core-files.txt', async (t) => {
  const found = coreFiles.map((file) => {
    const users = Object.entries(parts).filter(([, { files }]) => files.includes(file))
    return [file, ...users.map(([name]) => name)].join(' ')
  })
  const pinned = readRepositoryFile('test/repo/core-files.txt').trimEnd().split('\n')
  t.same(
    {
      add: found.filter((line) => !pinned.includes(line)),
      remove: pinned.filter((line) => !found.includes(line)),
    },
    { add: [], remove: [] },
    'if the quorum depends on this file, edit the list and say why in the commit',
  )
})

await t.test('the core loads no package except for cryptography', async (t) => {
  const withoutSodium = [
    '@noble/curves/ed25519.js',
    '@noble/curves/utils.js',
    '@noble/hashes/sha2.js',
  ]
  for (const [name, { packages }] of Object.entries(parts)) {
    t.same(packages, [...withoutSodium, 'node:crypto', 'sodium-native'], name)
  }
})

await t.test('the core keeps nothing between calls, except in its caches', async (t) => {
  const found = coreFiles.flatMap((file) =>
    findHiddenState(file, readRepositoryFile(file)).map((name) => `${file} ${name}`),
  )
  t.same(
    found,
    [
      'src/base/caches.ts isOn',
      'src/base/caches.ts WeakMap',
      'src/base/pacing.ts current',
      'src/core/approval/forms/shape.ts parts',
      'src/core/approval/schemas/patterns/match-pattern.ts pending',
      'src/core/approval/schemas/patterns/match-pattern.ts waiting',
      'src/core/audit/state-map-proof.ts scratch',
      'src/core/signing/canonical-writer.ts out',
      'src/core/signing/ed25519-library.cjs chosen',
      'src/core/signing/hash.ts scratch',
    ],
    'get a cache from base/caches.ts, or explain in docs/internals/core.md#caches why this is none',
  )
})

await t.test('hidden state is found in each of its forms', async (t) => {
  const source = `
    let a = 0
    const b = new Map<string, number>(), c = new Set(), d: number[] = [], e = {}
    const f = new Uint8Array(64)
    class G { readonly seen = new WeakSet(); static all = new Map() }
    const table = new Map([['a', 1]]), none: readonly string[] = []
    function work() { let local = new Map(); return local }`
  t.same(findHiddenState('a.ts', source), ['a', 'b', 'c', 'd', 'e', 'f', 'WeakSet', 'all'])
})

await t.test('values are written only in the ways that docs/internals/core.md lists', async (t) => {
  const sources = repositoryFilesIn('src/').filter((file) => file.endsWith('.ts'))
  const findCalls = (call: RegExp): readonly string[] =>
    sources.flatMap((file) =>
      [...readRepositoryFile(file).matchAll(call)].map(() =>
        file.replace('src/core/state-machine/', ''),
      ),
    )
  t.same(findCalls(/\.entries\.(put|delete)\(/g), ['authority.ts', 'authority.ts'])
  t.same(findCalls(/(?<!function )\bwriteOp\(/g), ['authority.ts'])
  t.same(findCalls(/\bwrite\((context|\{ constants),/g), [
    'activation.ts',
    'activation.ts',
    'epoch/begin-epoch.ts',
    'state/genesis-state.ts',
  ])
  t.same(findCalls(/(?<!function )\bwriteFor\(/g), [
    'activation.ts',
    'healing/act.ts',
    'rollback/detect.ts',
  ])
  t.same(findCalls(/(?<!function )\bundo\(context/g), [
    'activation.ts',
    'emergency.ts',
    'rollback/roll-back.ts',
    'temporary/end.ts',
    'temporary/end.ts',
  ])
  t.same(findCalls(/(?<!function )\brollBack\(context/g), [
    'emergency.ts',
    'epoch/begin-epoch.ts',
    'rollback/detect.ts',
    'rollback/roll-back.ts',
  ])
})

await t.test('the order of reading covers the core', async (t) => {
  const section = page.slice(page.indexOf('## Order of reading'), page.indexOf('## Where to look'))
  const listed = [...section.matchAll(/\]\(\.\.\/\.\.\/(src\/[^)]+\.\w+)\)/g)].map(
    ([, file]) => file!,
  )
  const strangers = listed.filter(
    (file) => !coreFiles.includes(file) && !file.endsWith('/types.ts'),
  )
  t.same(strangers, [], 'every file is in the core, or has only its types')
  const folders = [...section.matchAll(/\]\(\.\.\/\.\.\/(src\/[^).]+)\)/g)].map(
    ([, folder]) => folder!,
  )
  const unlisted = coreFiles.filter(
    (file) => !listed.includes(file) && !folders.includes(path.posix.dirname(file)),
  )
  t.same(unlisted, [], 'every file of the core is listed, or its folder is')

  const source = listed.map(readRepositoryFile).join('\n')
  const named = [...page.matchAll(/`([A-Za-z][a-z]+[A-Z]\w*)`/g)].map(([, name]) => name!)
  const unknown = named.filter((name) => !new RegExp(`\\b${name}\\b`).test(source))
  t.same(unknown, [], 'every function that the page names is in these files')
})
