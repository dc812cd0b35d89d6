/** What comes with the packages that the build puts into our files: their licences, and files that they open. */
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

/** The binaries that every native package has; some have more, which are of no use alone. */
const platforms = /^(linux-x64|linux-arm64|darwin-x64|darwin-arm64|darwin-x64\+arm64|win32-x64)$/

/** libsodium is inside the binaries of sodium-native, which comes with its own licence only. */
const libsodium = `ISC License

Copyright (c) 2013-2025 Frank Denis <j at pureftpd dot org>

Permission to use, copy, modify, and/or distribute this software for any
purpose with or without fee is hereby granted, provided that the above
copyright notice and this permission notice appear in all copies.

THE SOFTWARE IS PROVIDED "AS IS" AND THE AUTHOR DISCLAIMS ALL WARRANTIES
WITH REGARD TO THIS SOFTWARE INCLUDING ALL IMPLIED WARRANTIES OF
MERCHANTABILITY AND FITNESS. IN NO EVENT SHALL THE AUTHOR BE LIABLE FOR
ANY SPECIAL, DIRECT, INDIRECT, OR CONSEQUENTIAL DAMAGES OR ANY DAMAGES
WHATSOEVER RESULTING FROM LOSS OF USE, DATA OR PROFITS, WHETHER IN AN
ACTION OF CONTRACT, NEGLIGENCE OR OTHER TORTIOUS ACTION, ARISING OUT OF
OR IN CONNECTION WITH THE USE OR PERFORMANCE OF THIS SOFTWARE.`

/** Folder and name of the package that a file below node_modules/ belongs to. */
export function packageOf(file) {
  const [, folder, name] = /^(.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+))/.exec(file)
  return { folder, name: name.replace('\\', '/') }
}

/** The packages of these files, by their folders. */
function packagesOf(files) {
  const packages = files.filter((file) => file.includes('node_modules')).map(packageOf)
  return new Map(packages.map(({ folder, name }) => [folder, name]))
}

/** Descriptions of gRPC services, and binaries: they are opened, not imported. */
export function copyOpenedFiles(files, out) {
  for (const [folder, name] of packagesOf(files)) {
    for (const inner of ['proto', 'build/proto', 'prebuilds']) {
      const from = path.join(folder, inner)
      if (!existsSync(from)) continue
      const isWanted = (file) => {
        const [platform] = path.relative(from, file).split(path.sep)
        return platform === '' || (platforms.test(platform) && !file.endsWith('.bare'))
      }
      cpSync(from, path.join(out, name, inner), {
        recursive: true,
        ...(inner === 'prebuilds' && { filter: isWanted }),
      })
    }
  }
}

/** One text with the licence of every package that these files belong to, and those in the files `others`. */
export function licencesOf(files, others = []) {
  const sections = [...packagesOf(files).keys()].map((folder) => {
    const manifest = JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8'))
    const { name, version, license } = manifest
    const texts = licencesIn(folder)
    if (name === 'sodium-native') texts.push(libsodium)
    return [`${name} ${version} (${license})`, ...texts].join('\n\n')
  })
  const title = 'Countersign contains these packages, each under its own licence.'
  const line = `\n\n${'-'.repeat(80)}\n\n`
  const more = others.map((file) => readFileSync(file, 'utf8').trim())
  return `${[title, ...new Set(sections.sort()), ...more].join(line)}\n`
}

function licencesIn(folder) {
  // Native ones carry the sources of a library, with its licence.
  const recursive = existsSync(path.join(folder, 'binding.gyp'))
  return readdirSync(folder, { recursive })
    .filter((name) => /^(licen[cs]e|copying|notice)\b/i.test(path.basename(name)))
    .sort()
    .map((name) => readFileSync(path.join(folder, name), 'utf8').trim())
}
