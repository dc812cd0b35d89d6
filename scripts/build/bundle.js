/**
 * Bundles the standalone receipt verifier, the web page and the program itself. The verifier is made from the same
 * sources as the command line. build.js runs this file with the output folder as its argument.
 */
import { appendFileSync, copyFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { build } from 'esbuild'
import { rolldown } from 'rolldown'
import { billOfMaterials } from './bill-of-materials.js'
import { bundleProgram } from './bundle-program.js'
import { copyOpenedFiles, licencesOf } from './bundled-packages.js'
import { PackageChanges } from './package-changes.js'
import { withoutNode } from './without-node.js'

const root = path.resolve(import.meta.dirname, '..', '..')

/** Marks all modules as free of side effects, so that importing an index.ts pulls in only the exports that are used. */
const onlyWhatIsUsed = {
  name: 'only-what-is-used',
  setup({ onResolve, resolve }) {
    onResolve({ filter: /./ }, async ({ path: name, ...from }) => {
      if (from.pluginData === onlyWhatIsUsed || from.kind === 'entry-point') return undefined
      const found = await resolve(name, { ...from, pluginData: onlyWhatIsUsed })
      return { ...found, sideEffects: false }
    })
  },
}

/** The import by which verify.ts gets its arithmetic. A bundle without native binaries puts another file there. */
const ed25519Library = './ed25519-library.cjs'

const withEd25519From = (file) => ({
  name: 'ed25519-library',
  setup({ onResolve }) {
    onResolve({ filter: /ed25519-library\.cjs$/ }, () => ({ path: file, sideEffects: false }))
  },
})

const dist = path.resolve(process.argv[2] ?? 'dist')
const changes = new PackageChanges()
const out = path.join(dist, 'src')
const signing = path.join(root, 'src', 'core', 'signing')
const common = {
  absWorkingDir: root,
  bundle: true,
  format: 'esm',
  charset: 'utf8',
  logLevel: 'error',
}

const verifier = path.join(out, 'cli', 'receipt', 'verify.mjs')
const verifierBuild = await build({
  ...common,
  metafile: true,
  entryPoints: [path.join('src', 'cli', 'receipt', 'verifier.ts')],
  outfile: verifier,
  platform: 'node',
  target: 'node20',
  plugins: [withEd25519From(path.join(signing, 'ed25519-without-sodium.ts')), onlyWhatIsUsed],
  banner: { js: '// Countersign: verifies receipts. `node verify.mjs` says how. Apache-2.0.' },
})
// The verifier is distributed as a single file, so it must carry the licences of the packages in it.
appendFileSync(verifier, `\n/*\n${licencesOf(filesOf(verifierBuild))}*/\n`)

const ed25519InBrowser = path.join(signing, 'in-browser', 'sodium.ts')
const inBrowser = {
  ...common,
  platform: 'browser',
  target: 'es2022',
  plugins: [withEd25519From(ed25519InBrowser), onlyWhatIsUsed],
  alias: { 'node:crypto': path.join(signing, 'in-browser', 'crypto.ts') },
  inject: [path.join(signing, 'in-browser', 'buffer.ts')],
}

/**
 * Most links lead to the review of a change. By default its code would be sixty files that import each other, and a
 * browser would fetch them in a dozen round trips.
 */
const viewGroups = [
  { name: 'main', tags: ['$initial'], priority: 2 },
  { name: 'review', test: /[\\/]web[\\/]changes[\\/]change\.tsx$/, priority: 1 },
]

const page = path.join('src', 'web')
const web = path.join(out, 'web')
// Workers are bundled separately, so that the page does not load code that only a worker needs.
const workersAndStyles = await build({
  ...inBrowser,
  metafile: true,
  entryPoints: [
    { in: path.join(page, 'changes', 'check-worker.ts'), out: 'judge' },
    { in: path.join(page, 'audit-log', 'worker.ts'), out: 'worker' },
    { in: path.join(page, 'styles', 'page.css'), out: 'main' },
  ],
  outdir: web,
  tsconfig: path.join(page, 'tsconfig.json'),
  loader: { '.woff2': 'file' },
  minify: true,
  sourcemap: true,
})
const pageSources = [...filesOf(workersAndStyles), ...(await bundleViews())]
for (const name of ['index.html', 'icon.svg']) {
  copyFileSync(path.join(root, page, name), path.join(web, name))
}

const programSources = await bundleProgram(dist, changes)
copyOpenedFiles(programSources, path.join(dist, 'bundle', 'packages'), changes)
writeFileSync(
  path.join(dist, 'bundle', 'third-party-licences.txt'),
  licencesOf([...programSources, ...pageSources], [path.join(root, page, 'fonts', 'LICENSE')]),
)
const parts = { program: programSources, page: pageSources, verifier: filesOf(verifierBuild) }
writeFileSync(
  path.join(dist, 'bundle', 'countersign.cdx.json'),
  billOfMaterials(root, dist, parts, changes),
)

/**
 * Bundles the page so that main.js holds only what the first view needs. This uses rolldown, because esbuild splits by
 * import instead of by use and makes about twenty files. Returns the source files in the bundle.
 */
async function bundleViews() {
  const made = await rolldown({
    cwd: root,
    input: path.join(page, 'main.tsx'),
    platform: 'browser',
    tsconfig: path.join(page, 'tsconfig.json'),
    resolve: { alias: { [ed25519Library]: ed25519InBrowser } },
    transform: { target: inBrowser.target, inject: { Buffer: [inBrowser.inject[0], 'Buffer'] } },
    treeshake: { moduleSideEffects: false },
    preserveEntrySignatures: false,
    plugins: [withoutNode(inBrowser.alias['node:crypto']), changes.guard],
  })
  const { output } = await made.write({
    dir: web,
    minify: true,
    comments: false,
    sourcemap: true,
    hashCharacters: 'hex',
    codeSplitting: { groups: viewGroups },
  })
  await made.close()
  return output.flatMap(({ moduleIds = [] }) => moduleIds)
}

/** Returns the source files that contributed to esbuild's output. */
function filesOf({ metafile }) {
  const written = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.entries(inputs))
  return written
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .map(([file]) => path.resolve(root, file))
}
