/** The CycloneDX list names exactly what the build has bundled. The source maps are the independent witness. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { distPath } from '../../cluster/testing/harness/program.js'
import { version } from '../../src/base/version.js'
import { readRepositoryFile, repositoryFiles, repositoryRoot } from '../support/repository.js'

interface Component {
  readonly type: string
  readonly 'bom-ref': string
  readonly name: string
  readonly version?: string
  readonly purl?: string
  readonly hashes?: readonly { readonly content: string }[]
  readonly licenses?: readonly {
    readonly license?: { readonly id: string }
    readonly expression?: string
  }[]
  readonly pedigree?: { readonly notes: string }
  readonly properties?: readonly { readonly value: string }[]
}

const read = (file: string): string => readFileSync(path.join(distPath, file), 'utf8')
const text = read('bundle/countersign.cdx.json')
const { metadata, components, dependencies } = JSON.parse(text) as {
  readonly metadata: { readonly component: Component }
  readonly components: readonly Component[]
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[]
}

const filesIn = (folder: string, ending: string): string[] =>
  readdirSync(path.join(distPath, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith(ending))
    .map((file) => `${folder}/${file}`)

/** Returns NAME@VERSION of the packages whose code the source maps of a folder show. */
function mappedIn(folder: string): string[] {
  const places = filesIn(folder, '.map')
    .flatMap((map) => (JSON.parse(read(map)) as { readonly sources: readonly string[] }).sources)
    .flatMap(
      (source) => /node_modules\/(.*node_modules\/)?(@[^/]+\/)?[^/]+/.exec(source)?.[0] ?? [],
    )
  const found = [...new Set(places)].map((place) => {
    const manifest = readFileSync(path.join(repositoryRoot, place, 'package.json'), 'utf8')
    return nameOf(JSON.parse(manifest) as Component)
  })
  return [...new Set(found)].sort()
}

const nameOf = ({ name, version = '' }: Component): string => `${name}@${version}`

const listedIn = (part: string): string[] =>
  components
    .filter(({ purl = '', name }) => purl.startsWith('pkg:npm/') && !name.startsWith('@fontsource'))
    .filter(({ properties = [] }) => properties.some(({ value }) => value === part))
    .map(nameOf)
    .sort()

await t.test('it lists the packages in the program and in the page, and no others', (t) => {
  t.ok(listedIn('program').length > 100)
  t.same(listedIn('program'), mappedIn('bundle'))
  t.same(listedIn('page'), mappedIn('src/web'))
  t.equal(metadata.component.purl, `pkg:npm/countersign@${version()}`)
  t.end()
})

await t.test('`dependencies` names the bundled packages that our code imports', (t) => {
  const manifest = JSON.parse(readRepositoryFile('package.json')) as Readonly<
    Record<'dependencies' | 'devDependencies' | 'bundleDependencies', object>
  >
  const bundled = new Set(components.map(({ name }) => name))
  const specifier = /\b(?:from |import |import\(|require\()'((?:@[\w-]+\/)?\w[\w.-]*)['/]/g
  const imported = repositoryFiles()
    .filter((file) => /^src\/.*\.c?[jt]sx?$/.test(file))
    .flatMap((file) => [...readRepositoryFile(file).matchAll(specifier)])
    .map(([, name = '']) => name)
  const shipped = (names: readonly string[]): string[] =>
    [...new Set(names)].filter((name) => bundled.has(name)).sort()
  t.same(Object.keys(manifest.dependencies).sort(), shipped(imported))
  t.same(manifest.bundleDependencies, Object.keys(manifest.dependencies))
  t.same(shipped(Object.keys(manifest.devDependencies)), [])
  t.end()
})

await t.test('it lists every native binary with its hash, and what is no npm package', (t) => {
  const hashOf = (file: string): string =>
    createHash('sha256')
      .update(readFileSync(path.join(distPath, file)))
      .digest('hex')
  const files = components.filter(({ type }) => type === 'file')
  t.same(
    Object.fromEntries(files.map(({ name, hashes }) => [name, hashes?.[0]?.content])),
    Object.fromEntries(filesIn('bundle', '.node').map((file) => [`dist/${file}`, hashOf(file)])),
  )
  for (const wanted of ['leveldb', 'snappy', 'libsodium', '@fontsource/ibm-plex-mono']) {
    t.ok(
      components.some(({ name }) => name === wanted),
      wanted,
    )
  }
  t.end()
})

const notesOn = (name: string): string =>
  components.flatMap((one) => (one.name === name ? (one.pedigree?.notes ?? []) : [])).join('\n')

await t.test('the bundled files of packages are as published, or declared', (t) => {
  const replaced: string[] = []
  const undeclared: string[] = []
  for (const map of [...filesIn('bundle', '.map'), ...filesIn('src/web', '.map')]) {
    const { sources, sourcesContent } = JSON.parse(read(map)) as Readonly<
      Record<'sources' | 'sourcesContent', readonly string[]>
    >
    for (const [at, source] of sources.entries()) {
      const [, place, name = '', inner = ''] =
        /((?:node_modules\/.*)?node_modules\/((?:@[^/]+\/)?[^/]+)\/(.*))/.exec(source) ?? []
      // esbuild follows a package's own source maps, to sources that need not be published.
      if (place === undefined || !existsSync(path.join(repositoryRoot, place))) continue
      // For a JSON file, the map holds the module that the bundler has made of it.
      if (place.endsWith('.json')) continue
      const published = readRepositoryFile(place)
      if (sourcesContent[at] !== published) replaced.push(place)
      const isRelocated =
        map.startsWith('bundle') && /^(?!\s*(\*|\/\/)).*__(dir|file)name/m.test(published)
      if (isRelocated && !notesOn(name).includes(inner)) undeclared.push(place)
    }
  }
  t.same({ replaced, undeclared }, { replaced: [], undeclared: [] })
  t.match(notesOn('@grpc/grpc-js'), /@grpc\/proto-loader is not bundled/)
  t.match(notesOn('@grpc/grpc-js'), 'process.getBuiltinModule')
  t.match(notesOn('sodium-native'), 'Only its binaries for Node')
  t.equal(notesOn('commander'), '')
  t.end()
})

await t.test('the copied files of packages have their published names and bytes', (t) => {
  const copies = ['.node', '.proto', '.json'].flatMap((end) => filesIn('bundle/packages', end))
  const differing = copies.filter((file) => {
    const published = path.join(repositoryRoot, file.replace('bundle/packages', 'node_modules'))
    return !readFileSync(published).equals(readFileSync(path.join(distPath, file)))
  })
  t.ok(copies.length > 0)
  t.same(differing, [])
  t.end()
})

await t.test('the manual names every package that the build changes', (t) => {
  const [, section = ''] = readRepositoryFile('docs/decisions/001-dependencies.md').split(
    '## What the build changes',
  )
  const changed = components.filter(({ pedigree }) => pedigree).map(({ name }) => name)
  t.same(
    changed.filter((name) => !section.includes(`\`${name}\``)),
    [],
  )
  t.end()
})

await t.test('the dependencies lead from the package to every component', (t) => {
  const reached = new Set([metadata.component['bom-ref']])
  for (const from of reached) {
    for (const to of dependencies.find(({ ref }) => ref === from)?.dependsOn ?? []) reached.add(to)
  }
  t.same(
    [...reached].sort(),
    [metadata.component, ...components].map((one) => one['bom-ref']).sort(),
  )
  t.end()
})

await t.test('every library has a permissive licence', (t) => {
  const permissive =
    /^(0BSD|Apache-2\.0|BSD-[23]-Clause|BlueOak-1\.0\.0|ISC|MIT|OFL-1\.1|Unlicense)$/
  const others = components.filter(({ type, licenses: [{ license, expression } = {}] = [] }) => {
    const ids = (license?.id ?? expression ?? '').replace(/[()]/g, '').split(/ AND | OR /)
    return type === 'library' && !ids.every((id) => permissive.test(id))
  })
  t.same(others, [])
  t.end()
})

await t.test('it depends neither on the time nor on the folder of the build', (t) => {
  t.notMatch(text, /"timestamp"|node_modules/)
  t.end()
})
