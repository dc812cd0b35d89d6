/** Takes the dependencies out of the file that `npm pack` has just written. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { dropDependencies } from './drop-dependencies.js'

const { env } = process

function npm(cwd, ...words) {
  const line = [env['npm_execpath'], ...words, '--loglevel=error', '--json=false']
  return execFileSync(process.execPath, line, { cwd, encoding: 'utf8' }).trim()
}

function repack(file) {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'countersign-pack-'))
  try {
    execFileSync('tar', ['--exclude=package/node_modules', '-xzf', file], { cwd: folder })
    const copy = path.join(folder, 'package')
    dropDependencies(copy)
    npm(copy, 'pack', copy, `--pack-destination=${path.dirname(file)}`)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

// A dry run and `npm publish` write no file.
if (env['npm_command'] === 'pack' && env['npm_config_dry_run'] !== 'true') {
  const name = `${env['npm_package_name']}-${env['npm_package_version']}.tgz`
  const cwd = env['INIT_CWD']
  repack(path.resolve(cwd, npm(cwd, 'config', 'get', 'pack-destination'), name))
  console.error(
    `Repacked ${name} without dependencies. The sizes and checksums that npm prints are from before that.`,
  )
}
