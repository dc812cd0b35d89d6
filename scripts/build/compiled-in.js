/**
 * Names the libraries that are compiled into native packages, for the bill of materials. Each version is read from the
 * installed package, so an update needs no edit here. A version that cannot be read is left out, never guessed.
 */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'

/** `parts` has a pattern for each part of the version, which `file` of the package must contain. */
const libraries = [
  {
    inPackage: 'classic-level',
    repository: 'google/leveldb',
    licence: 'BSD-3-Clause',
    file: 'deps/leveldb/leveldb-1.20/include/leveldb/db.h',
    parts: [/kMajorVersion = (\d+)/g, /kMinorVersion = (\d+)/g],
  },
  {
    inPackage: 'classic-level',
    repository: 'google/snappy',
    licence: 'BSD-3-Clause',
    file: 'deps/snappy/linux/snappy-stubs-public.h',
    parts: [/SNAPPY_MAJOR (\d+)/g, /SNAPPY_MINOR (\d+)/g, /SNAPPY_PATCHLEVEL (\d+)/g],
  },
  {
    inPackage: 'sodium-native',
    repository: 'jedisct1/libsodium',
    licence: 'ISC',
    // The package has no sources of libsodium. Its binary holds the text that `sodium_version_string` returns.
    file: 'prebuilds/linux-x64/sodium-native.node',
    parts: [/(?<=\0)(\d+\.\d+\.\d+)(?=\0)/g],
  },
]

/**
 * @param {string} folder The folder of an installed package.
 * @param {string} name Its name.
 * @returns {{ repository: string, licence: string, version: string | undefined }[]}
 */
export function compiledIn(folder, name) {
  return libraries
    .filter(({ inPackage }) => inPackage === name)
    .map(({ repository, licence, file, parts }) => {
      const place = path.join(folder, file)
      const text = existsSync(place) ? readFileSync(place, 'latin1') : ''
      const found = parts.map((pattern) => onlyMatch(text, pattern))
      const version = found.includes(undefined) ? undefined : found.join('.')
      return { repository, licence, version }
    })
}

/** Returns the pattern's first group, or undefined if the text has none or several different ones. */
function onlyMatch(text, pattern) {
  const [first, ...others] = new Set([...text.matchAll(pattern)].map(([, group]) => group))
  return others.length === 0 ? first : undefined
}
