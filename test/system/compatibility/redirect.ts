/**
 * Copies the tests and the manual of a release, and puts another build in the place of its product. The copy has none of
 * the release's compiled product, so no test can run that by mistake.
 */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { repositoryRoot } from '../../support/repository.js'
import { commandModule, type Build } from './modules.js'
import {
  movedPaths,
  renamedExports,
  renamedOptions,
  repairs,
  rewordings,
  standIns,
} from './renamed.js'

export function redirect(release: Build, product: Build, folder: string): void {
  const checkout = path.dirname(release.dist)
  const isCopied = (file: string): boolean =>
    !/^(node_modules|package\.json|dist\/(?!test|cluster))/.test(path.relative(checkout, file))
  cpSync(checkout, folder, { recursive: true, filter: isCopied })
  if (product !== release) {
    renameOptions(release, folder)
    reword(release, folder)
    replaceStandIns(product, folder)
  }
  symlinkSync(path.join(repositoryRoot, 'node_modules'), path.join(folder, 'node_modules'))
  for (const name of ['../package.json', 'bundle', 'commit']) {
    symlinkSync(path.join(product.dist, name), path.join(folder, 'dist', name))
  }
  for (const entry of readdirSync(path.join(release.dist, 'src'), {
    recursive: true,
    withFileTypes: true,
  })) {
    if (!entry.isFile() || entry.name.endsWith('.map')) continue
    const file = path.relative(release.dist, path.join(entry.parentPath, entry.name))
    const place = path.join(folder, 'dist', file)
    mkdirSync(path.dirname(place), { recursive: true })
    const lines =
      release.modules.get(file)?.exports.map((name) => exportLine(release, product, file, name)) ??
      []
    if (lines.length > 0) writeFileSync(place, lines.join('\n'))
    else symlinkSync(path.join(product.dist, placeOf(product, file)), place)
  }
}

/** Returns the path that a file of the release has in the product. */
function placeOf(product: Build, file: string): string {
  if (existsSync(path.join(product.dist, file))) return file
  const [old, now] = movedPaths.find(([start]) => file.startsWith(`src/${start}`)) ?? ['', '']
  return file.replace(`src/${old}`, `src/${now}`)
}

function renameOptions(release: Build, folder: string): void {
  const withNewName = (line: string, name: string, end: string): string => {
    const renamed = renamedOptions.includes(name) ? renamedExports.get(name) : undefined
    if (renamed === undefined) return line
    return end === ':' ? `${renamed}:` : `${renamed}: ${name}${end}`
  }
  for (const file of release.modules.keys()) {
    if (!file.startsWith('test/') || file.endsWith('.test.js')) continue
    const copy = path.join(folder, 'dist', file)
    writeFileSync(copy, readFileSync(copy, 'utf8').replace(/^ +(\w+)(:|,?$)/gm, withNewName))
  }
}

const replaced = (text: string, pairs: typeof rewordings): string =>
  pairs.reduce((done, [old, now]) => done.replaceAll(old, () => now), text)

function reword(release: Build, folder: string): void {
  for (const file of release.modules.keys()) {
    if (!file.startsWith('test/')) continue
    const copy = path.join(folder, 'dist', file)
    const pairs = file.endsWith('.test.js') ? [...rewordings, ...repairs] : repairs
    // The two runs are compared test by test, so the names stay. They are at the odd places.
    const parts = readFileSync(copy, 'utf8').split(/(\b(?:t\.test|inNewCluster)\(\s*"[^"\n]*")/)
    writeFileSync(
      copy,
      parts.map((part, at) => (at % 2 === 1 ? part : replaced(part, pairs))).join(''),
    )
  }
}

function replaceStandIns(product: Build, folder: string): void {
  for (const file of standIns) {
    const source = JSON.stringify(pathToFileURL(path.join(product.dist, file)))
    writeFileSync(path.join(folder, 'dist', file), `export * from ${source}`)
  }
}

function exportLine(release: Build, product: Build, file: string, name: string): string {
  const renamed = renamedExports.get(name) ?? name
  // Another module may have kept the same name for something else.
  const isRenamedHere = product.modules.get(placeOf(product, file))?.exports.includes(renamed)
  const isKept = isRenamedHere !== true && homeOf(release, product, file, name) !== undefined
  const own = isKept ? name : renamed
  const home = homeOf(release, product, file, own)
  if (home === undefined) {
    // A missing export would stop the whole file. This stops only the tests that use it.
    const fail = `() => { throw new Error('This build has no ${name}, which was internal.') }`
    return `export const ${name} = new Proxy(class {}, new Proxy({}, { get: ${fail} }))`
  }
  const source = JSON.stringify(pathToFileURL(path.join(product.dist, home)))
  if (file !== commandModule || name !== 'runCommandLine')
    return `export { ${own} as ${name} } from ${source}`
  return `import { ${name} as run } from ${source}
import { recorded } from ${JSON.stringify(new URL('commands.js', import.meta.url))}
export const ${name} = recorded(run, ${JSON.stringify(pathToFileURL(path.join(release.dist, file)))})`
}

/** Returns the product's module that has the name. Harnesses also import internal names, which are free to move. */
function homeOf(release: Build, product: Build, file: string, name: string): string | undefined {
  const hasName = (one = ''): boolean => product.modules.get(one)?.exports.includes(name) === true
  const [library] = [...release.libraries].find(([, entry]) => entry === file) ?? []
  if (library !== undefined) {
    const entry = product.libraries.get(library)
    if (hasName(entry)) return entry
    throw new Error(`The package's entry point "${library}" has lost ${name}. Export it again.`)
  }
  const place = placeOf(product, file)
  if (hasName(place)) return place
  const hadName = [...release.modules]
    .filter(([, { exports }]) => exports.includes(name))
    .map(([one]) => placeOf(product, one))
  return [...product.modules.keys()].find(
    (one) => one.startsWith('src/') && hasName(one) && !hadName.includes(one),
  )
}
