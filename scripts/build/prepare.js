/**
 * Builds after `npm install` and `npm ci` in a clone. For a git URL, npm makes a clone of its own, runs `npm install`
 * in it and packs what is there afterwards, so the types are made as well.
 *
 * With `--global`, that inner `npm install` is global too (npm 10 and 11). It installs no package for the build, and
 * links the temporary clone into the global folder. `prepare` is the only script that runs then, and it mends both.
 */
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs'
import path from 'node:path'
import { setUp } from './setup.js'

const root = realpathSync(path.resolve(import.meta.dirname, '..', '..'))
const { env } = process
const isGlobal = env['npm_config_global'] === 'true' || env['npm_config_location'] === 'global'
/** In somebody's own clone, `npm install --global .` and `npm link` are meant to leave a link. */
const isTemporary = path.dirname(root).endsWith(path.join('_cacache', 'tmp'))

/** npm would unpack the package through that link into the clone, and then delete the clone. */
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
  if (isGlobal && isTemporary) replaceLinkWithFolder()
} else {
  console.error('Not built: the packages for development were left out, and the build needs them.')
}
