/** Collects what bundled packages need besides their code: their licences, and the files that they open at run time. */
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

/** The binaries of other platforms, such as phones, are left out. */
const platforms = /^(linux|darwin|win32)-/

/** The binaries of sodium-native contain libsodium, but the package includes only its own licence. */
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

/** A name that begins with a null character is no file, but a module that the bundler has made. */
export const isInPackage = (file) => file.includes('node_modules') && !file.startsWith('\0')

/** Returns the folder and name of the package that a file belongs to, or undefined for a file of ours. */
export function packageOf(file) {
  if (!isInPackage(file)) return undefined
  const [, folder, name] = /^(.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+))/.exec(file)
  return { folder, name: name.replace('\\', '/') }
}

/** Returns the names of the packages that these files belong to, by folder. */
export function packagesOf(files) {
  const packages = files.filter(isInPackage).map(packageOf)
  return new Map(packages.map(({ folder, name }) => [folder, name]))
}

/** Copies the packages' .proto files and native binaries. They are opened at run time, so the bundler misses them. */
export function copyOpenedFiles(files, out, changes) {
  for (const [folder, name] of packagesOf(files)) {
    const copy = (inner, filter) => {
      const from = path.join(folder, inner)
      if (existsSync(from)) cpSync(from, path.join(out, name, inner), { recursive: true, filter })
    }
    copy('proto')
    copy('build/proto')
    const prebuilds = path.join(folder, 'prebuilds')
    if (!existsSync(prebuilds)) continue
    // The loader of a binary may read the package's name from this file.
    copy('package.json')
    copy('prebuilds', (file) => {
      const [platform] = path.relative(prebuilds, file).split(path.sep)
      const isWanted = platform === '' || (platforms.test(platform) && !file.endsWith('.bare'))
      const note = 'Only its binaries for Node on Linux, macOS and Windows are included.'
      if (!isWanted) changes.declare(folder, note)
      return isWanted
    })
  }
}

/** Returns one text with the licences of all packages that these files belong to, plus the licence files `others`. */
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
  // Native packages include the sources of a library, with its own licence file.
  const recursive = existsSync(path.join(folder, 'binding.gyp'))
  return readdirSync(folder, { recursive })
    .filter((name) => /^(licen[cs]e|copying|notice)\b/i.test(path.basename(name)))
    .sort()
    .map((name) => readFileSync(path.join(folder, name), 'utf8').trim())
}
