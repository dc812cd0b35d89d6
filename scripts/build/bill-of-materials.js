/**
 * Describes what the bundles contain in the format CycloneDX 1.6, because scanners cannot see into a bundle. The list
 * has no time and no path of this machine, so the same sources give the same bytes.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { packagesOf } from './bundled-packages.js'
import { compiledIn } from './compiled-in.js'

const readJson = (...place) => JSON.parse(readFileSync(path.join(...place), 'utf8'))
const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex')
const sorted = (texts) => [...new Set(texts)].sort()
export const npmUrl = (name, version) => `pkg:npm/${name.replace('@', '%40')}@${version}`

/**
 * Returns the list as JSON text. `parts` maps the name of each bundle to the source files in it. The native binaries
 * must already be in `dist`. What `changes` says about a package becomes its pedigree.
 */
export function billOfMaterials(root, dist, parts, changes) {
  const own = readJson(root, 'package.json')
  const packages = bundledPackages(parts)
  const urlIn = (folder, name) => packages.get(installedFolder(folder, name))?.url
  const hashes = archiveHashes(root)
  const shipped = new Set([...Object.values(parts).flat(), ...packages.keys()])
  const components = new Map()
  const needs = new Map()
  const add = (component, dependsOn = []) => {
    const ref = component['bom-ref']
    components.set(ref, component)
    needs.set(ref, sorted([...(needs.get(ref) ?? []), ...dependsOn.filter(Boolean)]))
    return ref
  }

  for (const [folder, { manifest, url }] of packages) {
    const { name, version, license, dependencies = {} } = manifest
    // A package may be installed in several folders.
    const copies = [...packages].filter(([, other]) => other.url === url)
    const bundledIn = copies.flatMap(([, copy]) => copy.bundledIn)
    const notes = sorted(copies.flatMap(([copy]) => changes.notesOn(copy, shipped)))
    const content = hashes.get(url)
    const component = {
      ...library({ url, name, version, licence: license, bundledIn }),
      ...(content && { hashes: [{ alg: 'SHA-512', content }] }),
      ...(notes.length > 0 && { pedigree: { notes: notes.join('\n') } }),
    }
    add(component, [
      ...Object.keys(dependencies).map((needed) => urlIn(folder, needed)),
      ...nativeParts(dist, folder, name).map((part) => add(part)),
    ])
  }
  for (const font of fontsOf(root)) add(font)

  const ownUrl = npmUrl(own.name, own.version)
  const needed = new Set([...needs.values()].flat())
  const direct = [...components].filter(
    ([ref, { name }]) => !needed.has(ref) || name in own.dependencies,
  )
  needs.set(ownUrl, sorted(direct.map(([ref]) => ref)))

  const content = {
    metadata: {
      lifecycles: [{ phase: 'build' }],
      component: {
        type: 'application',
        'bom-ref': ownUrl,
        name: own.name,
        version: own.version,
        description: own.description,
        licenses: licenses(own.license),
        purl: ownUrl,
      },
    },
    components: sorted(components.keys()).map((ref) => components.get(ref)),
    dependencies: sorted(needs.keys()).map((ref) => ({ ref, dependsOn: needs.get(ref) })),
  }
  const head = { bomFormat: 'CycloneDX', specVersion: '1.6', serialNumber: serialOf(content) }
  return `${JSON.stringify({ ...head, version: 1, ...content }, null, 2)}\n`
}

/** Returns the manifest, the package URL and the bundles of each package, by folder. */
function bundledPackages(parts) {
  const packages = new Map()
  for (const [part, files] of Object.entries(parts)) {
    for (const folder of packagesOf(files).keys()) {
      const manifest = readJson(folder, 'package.json')
      const bundledIn = [...(packages.get(folder)?.bundledIn ?? []), part]
      packages.set(folder, { manifest, url: npmUrl(manifest.name, manifest.version), bundledIn })
    }
  }
  return packages
}

/** Returns the folder in which Node finds the package `name` from `folder`, or null. */
function installedFolder(folder, name) {
  const found = path.join(folder, 'node_modules', name)
  if (existsSync(found)) return found
  return path.dirname(folder) === folder ? null : installedFolder(path.dirname(folder), name)
}

/** Returns the SHA-512 of each package's archive in the registry, by package URL. */
function archiveHashes(root) {
  const entries = Object.entries(readJson(root, 'package-lock.json').packages)
  return new Map(
    entries
      .filter(([, { integrity }]) => integrity?.startsWith('sha512-'))
      .map(([place, { name = place.split('node_modules/').at(-1), version, integrity }]) => [
        npmUrl(name, version),
        Buffer.from(integrity.slice('sha512-'.length), 'base64').toString('hex'),
      ]),
  )
}

function library({ url, name, version, licence, bundledIn }) {
  return {
    type: 'library',
    'bom-ref': url,
    name,
    version,
    // test/repo/bill-of-materials.test.ts fails for a package that states no licence.
    ...(typeof licence === 'string' && { licenses: licenses(licence) }),
    purl: url,
    properties: sorted(bundledIn).map((value) => ({ name: 'countersign:bundled-in', value })),
  }
}

const licenses = (spdx) => [spdx.includes(' ') ? { expression: spdx } : { license: { id: spdx } }]

/** Returns the binaries of a package, and the libraries that are compiled into them. */
function nativeParts(dist, folder, name) {
  const place = `bundle/packages/${name}/prebuilds`
  if (!existsSync(path.join(dist, place))) return []
  const binaries = readdirSync(path.join(dist, place), { recursive: true })
    .filter((file) => file.endsWith('.node'))
    .map((file) => `${place}/${file.split(path.sep).join('/')}`)
  return [
    ...compiledIn(folder, name).map(({ repository, version, licence }) => {
      const url = `pkg:github/${repository}${version === undefined ? '' : `@${version}`}`
      const name = repository.split('/')[1]
      return library({ url, name, version, licence, bundledIn: ['program'] })
    }),
    ...binaries.map((file) => ({
      type: 'file',
      'bom-ref': `dist/${file}`,
      name: `dist/${file}`,
      hashes: [{ alg: 'SHA-256', content: sha256(readFileSync(path.join(dist, file))) }],
    })),
  ]
}

/** The page's fonts are copied from the packages that their licence file names. */
function fontsOf(root) {
  const text = readFileSync(path.join(root, 'src', 'web', 'fonts', 'LICENSE'), 'utf8')
  return [...text.matchAll(/\((@fontsource\S+) (\S+)\)/g)].map(([, name, version]) =>
    library({ url: npmUrl(name, version), name, version, licence: 'OFL-1.1', bundledIn: ['page'] }),
  )
}

/** Some tools require a serial number. This one is a UUID of version 8 (RFC 9562), made from the content. */
export function serialOf(content) {
  const digits = sha256(JSON.stringify(content))
  return digits.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, 'urn:uuid:$1-$2-8$3-8$4-$5')
}
