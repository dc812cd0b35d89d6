/** Builds the images of a release, each with its bill of materials. */
import { spawnSync } from 'node:child_process'
import fs from 'node:fs'
import path from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { imageBillOfMaterials } from './describe-files.js'
import { read, run } from './programs.js'

/** @typedef {import('./release.js').Release} Release */

/**
 * Returns why Docker cannot build for the architecture, or undefined if it can. That takes the base image for it, and
 * such a processor or an emulator.
 * @type {(release: Release, architecture: string) => string | undefined}
 */
export function whyNoImage({ clone }, architecture) {
  const dockerfile = fs.readFileSync(path.join(clone, 'cluster/Dockerfile'), 'utf8')
  const base = [...dockerfile.matchAll(/^FROM (\S+)/gm)].at(-1)[1]
  // Docker may fall back to a local base of another architecture, with only a warning.
  const input = `FROM ${base}\nRUN test "$(dpkg --print-architecture)" = ${architecture}\n`
  const words = ['build', '--quiet', `--platform=linux/${architecture}`, '-']
  const { status, stderr } = spawnSync('docker', words, { input, encoding: 'utf8' })
  if (status === 0) return undefined
  return `Docker cannot get or run ${base} for linux/${architecture}. It says: ${stderr.trim().split('\n').at(-1)}`
}

/** @type {(release: Release, architecture: string) => Promise<void>} */
export async function buildImage({ clone, work, commit, name, version, file }, architecture) {
  // The files and the tag for x86-64 were released without a suffix.
  const suffix = architecture === 'amd64' ? '' : `-${architecture}`
  const tag = `${name}:${version}${suffix}`
  const platform = `--platform=linux/${architecture}`
  const options = [platform, `--build-arg=COUNTERSIGN_COMMIT=${commit}`, `--tag=${tag}`]
  run(clone, 'docker', 'build', '--file=cluster/Dockerfile', ...options, '.')
  const saved = path.join(work, 'image.tar')
  run(clone, 'docker', 'save', `--output=${saved}`, tag)
  const archive = fs.createWriteStream(file(`-image${suffix}.tar.gz`))
  await pipeline(fs.createReadStream(saved), createGzip(), archive)

  const inImage = ['run', '--rm', '--interactive', '--network=none', platform, '--entrypoint=node']
  const contents = read(clone, 'docker', [...inImage, tag, '--input-type=module'], {
    input: fs.readFileSync(path.join(clone, 'scripts/release/list-image.js')),
  })
  const bill = imageBillOfMaterials(tag, JSON.parse(contents))
  fs.writeFileSync(file(`-image${suffix}.cdx.json`), bill)
}
