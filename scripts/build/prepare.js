/**
 * Builds after `npm install` and `npm ci` in a clone. To install from a git URL, npm makes its own clone, runs `npm
 * install` there and packs the result, so this also writes the types.
 *
 * With `--global`, that inner `npm install` is global too (npm 10 and 11). It then installs none of the build's
 * packages, and links the temporary clone into the global folder. `prepare` is the only script that runs in that case,
 * so it repairs both. The link would also destroy dependencies that the outer npm unpacks meanwhile. It unpacks none,
 * because package.json sets `bundleDependencies`.
 */
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs'
import path from 'node:path'
import { dropDependencies } from './drop-dependencies.js'
import { setUp } from './setup.js'

const root = realpathSync(path.resolve(import.meta.dirname, '..', '..'))
const { env } = process
const isGlobal = env['npm_config_global'] === 'true' || env['npm_config_location'] === 'global'
/**
 * Only npm's temporary clone loses its link. In a user's clone, `npm install --global .` and `npm link` must keep it.
 */
const isTemporary = path.dirname(root).endsWith(path.join('_cacache', 'tmp'))

/** Otherwise npm would unpack the package through the link into the clone, and then delete the clone. */
function replaceLinkWithFolder() {
  const lib = process.platform === 'win32' ? '' : 'lib'
  const place = path.join(env['npm_config_global_prefix'], lib, 'node_modules', 'countersign')
  if (!existsSync(place) || !lstatSync(place).isSymbolicLink()) return
  if (realpathSync(place) !== root) return
  unlinkSync(place)
  mkdirSync(place)
}

if (isGlobal || existsSync(path.join(root, 'node_modules', 'esbuild'))) {
  await setUp()
  await import('./declarations.js')
  if (isTemporary) dropDependencies(root)
  if (isGlobal && isTemporary) replaceLinkWithFolder()
} else {
  console.error('Not built: the packages for development were left out, and the build needs them.')
}
