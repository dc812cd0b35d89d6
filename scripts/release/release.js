/**
 * `npm run release`: builds the files that a release publishes into release/ (CONTRIBUTING.md#release). It builds them
 * from a fresh clone of the current commit, and publishes nothing.
 */
import { spawnSync } from 'node:child_process'
import fs from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { packageCharts } from './charts.js'
import { checksumOf, checksumsOf } from './describe-files.js'
import { pinTemplate } from './gitlab-template.js'
import { buildImage, whyNoImage } from './images.js'
import { read, run } from './programs.js'

/**
 * @typedef {object} Release
 * @property {string} name
 * @property {string} version
 * @property {string} commit
 * @property {string} clone A fresh clone of the commit.
 * @property {string} work A folder for files that are not published.
 * @property {string} out The folder for those that are.
 * @property {(ending: string) => string} file The path in `out` of the file with this ending.
 */

const root = path.resolve(import.meta.dirname, '..', '..')
/** Where the image and the files will be published. The repository names no address. */
const imageRepository = process.env.IMAGE_REPOSITORY || undefined
const downloadUrl = process.env.DOWNLOAD_URL?.replace(/\/+$/, '') || undefined

function checkConditions() {
  if (process.argv.length > 2) throw new Error('This command takes no arguments.')
  if (imageRepository && !/^[a-z0-9.-]+(:\d+)?(\/[a-z0-9._-]+)+$/.test(imageRepository))
    throw new Error('Write IMAGE_REPOSITORY as REGISTRY/NAME, in lower case and without a tag.')
  if (downloadUrl && !/^https?:\/\/[^\s@?#$]+$/.test(downloadUrl))
    throw new Error('Write DOWNLOAD_URL as https://HOST/FOLDER, without a password or a query.')
  if (read(root, 'git', ['status', '--porcelain']) !== '')
    throw new Error('Commit your changes first. A release holds only what is committed.')
  if (spawnSync('docker', ['info']).status !== 0)
    throw new Error('The image needs Docker, and `docker info` fails. Start its engine.')
  if (spawnSync('helm', ['version']).status !== 0)
    throw new Error('The chart needs Helm, and `helm version` fails. Install it.')
}

/** @type {(work: string, out: string) => Release} */
function cloneCommit(work, out) {
  const clone = path.join(work, 'clone')
  const commit = read(root, 'git', ['rev-parse', 'HEAD']).trim()
  run(root, 'git', 'clone', '--quiet', '--no-checkout', root, clone)
  run(clone, 'git', 'checkout', '--quiet', '--detach', commit)
  const { name, version } = JSON.parse(fs.readFileSync(path.join(clone, 'package.json'), 'utf8'))
  const file = (ending) => path.join(out, `${name}-${version}${ending}`)
  return { name, version, commit, clone, work, out, file }
}

/**
 * Returns a sentence for each thing that the release lacks.
 * @type {(release: Release) => Promise<string[]>}
 */
async function build(release) {
  const { clone, out, file } = release
  run(clone, 'npm', 'pack', '--loglevel=warn', `--pack-destination=${out}`)
  const packed = 'package/dist/bundle/countersign.cdx.json'
  fs.writeFileSync(file('.cdx.json'), read(clone, 'tar', ['-xzOf', file('.tgz'), packed]))

  const template = fs.readFileSync(
    path.join(clone, 'cluster/pipelines/gitlab/template.yml'),
    'utf8',
  )
  const url = downloadUrl && `${downloadUrl}/${path.basename(file('.tgz'))}`
  const pinned = pinTemplate(template, { sha256: checksumOf(file('.tgz')), url })
  fs.writeFileSync(file('-gitlab.yml'), pinned)

  packageCharts(release, imageRepository)
  await buildImage(release, 'amd64')
  const whyNoArm = whyNoImage(release, 'arm64')
  if (whyNoArm === undefined) await buildImage(release, 'arm64')
  fs.writeFileSync(path.join(out, 'SHA256SUMS'), checksumsOf(out))
  return [
    whyNoArm && `There is no image for arm64. ${whyNoArm}`,
    !imageRepository && 'The charts have no default image, because IMAGE_REPOSITORY is not set.',
    !downloadUrl && 'The GitLab template has no default package, because DOWNLOAD_URL is not set.',
  ].filter(Boolean)
}

const work = fs.mkdtempSync(path.join(os.tmpdir(), 'countersign-release-'))
try {
  checkConditions()
  // The folder appears only when it is complete, and never keeps files of another commit.
  const out = path.join(work, 'out')
  const final = path.join(root, 'release')
  fs.rmSync(final, { recursive: true, force: true })
  fs.mkdirSync(out)
  const gaps = await build(cloneCommit(work, out))
  fs.cpSync(out, final, { recursive: true })
  console.log(`\nWrote release/SHA256SUMS and its files:\n${checksumsOf(final)}`)
  for (const gap of gaps) console.error(`warning: ${gap}`)
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
} finally {
  fs.rmSync(work, { recursive: true, force: true })
}
