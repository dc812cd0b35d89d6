/**
 * Makes the verifier of receipts that needs no installation out of the very sources that the command line
 * uses, the page that nodes show, and the program itself. Called by build.js with the folder that it writes.
 */
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { build } from 'esbuild'
import { bundleProgram } from './bundle-program.js'
import { copyOpenedFiles, licencesOf } from './bundled-packages.js'

const root = path.resolve(import.meta.dirname, '..')

/** A folder is entered by its index, which names more than the verifier asks for. */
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

const dist = path.resolve(process.argv[2] ?? 'dist')
const out = path.join(dist, 'src')
const signing = path.join(root, 'src', 'signing')
const common = {
  absWorkingDir: root,
  bundle: true,
  format: 'esm',
  charset: 'utf8',
  plugins: [onlyWhatIsUsed],
  logLevel: 'error',
}

const verifier = path.join(out, 'cli', 'receipt', 'verify.mjs')
const ofVerifier = await build({
  ...common,
  metafile: true,
  entryPoints: [path.join('src', 'cli', 'receipt', 'verifier.ts')],
  outfile: verifier,
  platform: 'node',
  target: 'node20',
  alias: { 'sodium-native': path.join(signing, 'ed25519-without-sodium.ts') },
  banner: { js: '// Countersign: verifies receipts. `node verify.mjs` says how. Apache-2.0.' },
})
// It is handed on alone, so the licences of what it contains go with it.
appendFileSync(verifier, `\n/*\n${licencesOf(filesOf(ofVerifier))}*/\n`)

const inBrowser = {
  ...common,
  platform: 'browser',
  target: 'es2022',
  alias: {
    'sodium-native': path.join(signing, 'in-browser', 'sodium.ts'),
    'node:crypto': path.join(signing, 'in-browser', 'crypto.ts'),
  },
  inject: [path.join(signing, 'in-browser', 'buffer.ts')],
}

const page = path.join('src', 'web')
const ofPage = await build({
  ...inBrowser,
  metafile: true,
  entryPoints: [
    { in: path.join(page, 'main.tsx'), out: 'main' },
    { in: path.join(page, 'changes', 'check-worker.ts'), out: 'judge' },
    { in: path.join(page, 'styles', 'page.css'), out: 'main' },
  ],
  outdir: path.join(out, 'web'),
  tsconfig: path.join(page, 'tsconfig.json'),
  loader: { '.woff2': 'file' },
  splitting: true,
  minify: true,
  sourcemap: true,
})
// By itself: the page would wait for what only the worker needs.
await build({
  ...inBrowser,
  entryPoints: [path.join(page, 'audit-log', 'worker.ts')],
  outfile: path.join(out, 'web', 'worker.js'),
  tsconfig: path.join(page, 'tsconfig.json'),
  minify: true,
  sourcemap: true,
})
copyFileSync(path.join(root, page, 'icon.svg'), path.join(out, 'web', 'icon.svg'))
writeFileSync(
  path.join(out, 'web', 'index.html'),
  readFileSync(path.join(root, page, 'index.html'), 'utf8').replace(
    '</head>',
    `${preloadsOf(ofPage)}$&`,
  ),
)

const ofProgram = await bundleProgram(dist)
copyOpenedFiles(ofProgram, path.join(dist, 'bundle', 'packages'))
writeFileSync(
  path.join(dist, 'bundle', 'third-party-licences.txt'),
  licencesOf([...ofProgram, ...filesOf(ofPage)], [path.join(root, page, 'fonts', 'LICENSE')]),
)

/** Without these a browser learns of the parts of main.js only when it has that file. */
function preloadsOf({ metafile }) {
  const [, main] = Object.entries(metafile.outputs).find(
    ([file]) => path.basename(file) === 'main.js',
  )
  return main.imports
    .filter(({ kind }) => kind === 'import-statement')
    .map((part) => `  <link rel="modulepreload" href="page/${path.basename(part.path)}" />\n  `)
    .join('')
}

/** The files of which something is left in what was written. */
function filesOf({ metafile }) {
  const written = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.entries(inputs))
  return written
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .map(([file]) => path.resolve(root, file))
}
