/**
 * Compiles each TypeScript file of src/, cluster/ and test/ separately, as `isolatedModules` allows. It checks no
 * types: `npm run check` does. build.js runs this file with the output folder as its argument.
 */
import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { build } from 'esbuild'

const root = path.resolve(import.meta.dirname, '..', '..')

// The Docker build has no test/ folder.
const folders = ['src', 'cluster', 'test'].filter((name) => existsSync(path.join(root, name)))
const sources = folders.flatMap((folder) =>
  readdirSync(path.join(root, folder), { recursive: true }).map((name) => path.join(folder, name)),
)

await build({
  absWorkingDir: root,
  entryPoints: sources.filter(
    (name) =>
      name.endsWith('.ts') &&
      !name.endsWith('.d.ts') &&
      !name.startsWith(path.join('src', 'web')) &&
      !name.startsWith(path.join('test', 'fixtures')),
  ),
  outbase: root,
  outdir: process.argv[2] ?? 'dist',
  format: 'esm',
  platform: 'node',
  target: 'node20.19',
  charset: 'utf8',
  sourcemap: true,
  sourcesContent: false,
  logLevel: 'error',
})
