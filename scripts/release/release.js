/**
 * `npm run release`: builds the files that a release publishes into release/ (CONTRIBUTING.md#release). It builds them
 * from a fresh clone of the current commit, and publishes nothing.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import fs from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { checksumsOf, imageBillOfMaterials } from './describe-files.js'

const root = path.resolve(import.meta.dirname, '..', '..')
/** No other platform is tested. */
const platform = 'linux/amd64'

/** @type {(program: string, words: string[], options?: object) => string} */
const read = (program, words, options) =>
  execFileSync(program, words, { cwd: root, encoding: 'utf8', maxBuffer: Infinity, ...options })

/** @type {(cwd: string, program: string, ...words: string[]) => void} */
function run(cwd, program, ...words) {
  console.log(`\n$ ${program} ${words.join(' ')}`)
  execFileSync(program, words, { cwd, stdio: 'inherit' })
}

function checkConditions() {
  if (process.argv.length > 2) throw new Error('This command takes no arguments.')
  if (read('git', ['status', '--porcelain']) !== '')
    throw new Error('Commit your changes first. A release holds only what is committed.')
  if (spawnSync('docker', ['info']).status !== 0)
    throw new Error('The image needs Docker, and `docker info` fails. Start its engine.')
}

/** @type {(work: string, out: string) => Promise<void>} */
async function build(work, out) {
  const clone = path.join(work, 'clone')
  const commit = read('git', ['rev-parse', 'HEAD']).trim()
  run(root, 'git', 'clone', '--quiet', '--no-checkout', root, clone)
  run(clone, 'git', 'checkout', '--quiet', '--detach', commit)
  const { name, version } = JSON.parse(fs.readFileSync(path.join(clone, 'package.json'), 'utf8'))
  const file = (ending) => path.join(out, `${name}-${version}${ending}`)

  run(clone, 'npm', 'pack', '--loglevel=warn', `--pack-destination=${out}`)
  const packed = 'package/dist/bundle/countersign.cdx.json'
  fs.writeFileSync(file('.cdx.json'), read('tar', ['-xzOf', file('.tgz'), packed]))

  const tag = `${name}:${version}`
  const options = [`--platform=${platform}`, `--build-arg=COUNTERSIGN_COMMIT=${commit}`]
  run(clone, 'docker', 'build', '--file=cluster/Dockerfile', ...options, `--tag=${tag}`, '.')
  const saved = path.join(work, 'image.tar')
  run(clone, 'docker', 'save', `--output=${saved}`, tag)
  const archive = fs.createWriteStream(file('-image.tar.gz'))
  await pipeline(fs.createReadStream(saved), createGzip(), archive)

  const inImage = ['run', '--rm', '--interactive', '--network=none', `--platform=${platform}`]
  const contents = read('docker', [...inImage, '--entrypoint=node', tag, '--input-type=module'], {
    input: fs.readFileSync(path.join(clone, 'scripts/release/list-image.js')),
  })
  fs.writeFileSync(file('-image.cdx.json'), imageBillOfMaterials(tag, JSON.parse(contents)))
  fs.writeFileSync(path.join(out, 'SHA256SUMS'), checksumsOf(out))
}

const work = fs.mkdtempSync(path.join(os.tmpdir(), 'countersign-release-'))
try {
  checkConditions()
  // The folder appears only when it is complete, and never keeps files of another commit.
  const [out, final] = [path.join(work, 'out'), path.join(root, 'release')]
  fs.rmSync(final, { recursive: true, force: true })
  fs.mkdirSync(out)
  await build(work, out)
  fs.cpSync(out, final, { recursive: true })
  console.log(`\nWrote release/SHA256SUMS and its files:\n${checksumsOf(final)}`)
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
} finally {
  fs.rmSync(work, { recursive: true, force: true })
}
