/**
 * Writes the package's types to dist/types/: one file for each entry point, and the declarations that they share.
 * `npm pack` and prepare.js run this after the build. The build itself leaves it out, because it is slow.
 */
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { rolldown } from 'rolldown'
import { dts } from 'rolldown-plugin-dts'
import { libraries } from './libraries.js'

const root = path.resolve(import.meta.dirname, '..', '..')
const dir = path.join(root, 'dist', 'types')

// Each build replaces dist/, so existing types are current. The stamp shows that they were written completely.
const stamp = path.join(dir, '.complete')
if (!existsSync(stamp)) {
  const bundle = await rolldown({
    cwd: root,
    input: libraries,
    platform: 'node',
    // Other packages' types are not bundled. The install test fails if one remains that users do not have.
    external: (name) => !name.startsWith('.') && !path.isAbsolute(name) && !name.startsWith('src/'),
    // Without this, rolldown warns that the compiler takes nearly all of the time.
    checks: { bundlerTimings: false },
    plugins: [dts({ cwd: root, emitDtsOnly: true, compilerOptions: { noCheck: true } })],
  })
  await bundle.write({ dir, cleanDir: true })
  await bundle.close()
  writeFileSync(stamp, '')
}
