/**
 * Real vulnerability scanners read the image's bill of materials. They run offline, with made-up advisories that name
 * packages as the real ones do: Debian's by the source package, and those for Node.js by its CPE.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { distPath } from '../../../cluster/testing/harness/program.js'
import { load } from '../../repo/runner-scripts.js'

const { imageBillOfMaterials } = (await load('release/describe-files.js')) as {
  readonly imageBillOfMaterials: (tag: string, contents: object) => string
}

const bill = imageBillOfMaterials('countersign:1.0.0', {
  program: JSON.parse(
    readFileSync(path.join(distPath, 'bundle/countersign.cdx.json'), 'utf8'),
  ) as unknown,
  node: '24.1.0',
  debian: '12',
  debianPackages: [
    'libc6 2.36-9 amd64 glibc 2.36-9',
    'zlib1g 1:1.2.13.dfsg-1 amd64 zlib 1:1.2.13.dfsg-1',
    'libgnutls30 3.7.9-2 amd64 gnutls28 3.7.9-2',
    'tar 1.34+dfsg-1.2 amd64 tar 1.34+dfsg-1.2',
    // Its own version would count as newer than any fix of its source.
    'bsdutils 1:2.38.1-5+b1 amd64 util-linux 2.38.1-5',
  ].join('\n'),
  npmPackages: [],
})

/** The image has the fix of the last one already. */
const advisories = [
  { id: 'TEST-glibc', source: 'glibc', fixed: '2.36-10' },
  { id: 'TEST-gnutls', source: 'gnutls28', fixed: '3.7.9-3' },
  { id: 'TEST-tar', source: 'tar', fixed: '1.34+dfsg-2' },
  { id: 'TEST-util-linux', source: 'util-linux', fixed: '2.38.1-6' },
  { id: 'TEST-zlib', source: 'zlib', fixed: '1:1.2.13.dfsg-2' },
  { id: 'TEST-fixed', source: 'zlib', fixed: '1:1.2.13.dfsg-1' },
] as const
const open = advisories.slice(0, -1).map(({ id }) => id)

const PATH = [process.env['SCANNERS_BIN'] ?? [], process.env['PATH'] ?? []]
  .flat()
  .join(path.delimiter)
const needs = (...programs: string[]): { skip: string | false } => ({
  skip:
    spawnSync('bash', ['-c', `hash ${programs.join(' ')}`], { env: { PATH } }).status !== 0 &&
    `needs ${programs.join(' and ')} on the PATH, or their folder in SCANNERS_BIN`,
})

await t.test('osv-scanner finds the Debian packages', needs('osv-scanner', 'zip'), async (t) => {
  const files = advisories.map(({ id, source, fixed }): [string, string] => {
    const ranges = [{ type: 'ECOSYSTEM', events: [{ introduced: '0' }, { fixed }] }]
    const affected = [{ package: { ecosystem: 'Debian:12', name: source }, ranges }]
    return [`${id}.json`, JSON.stringify({ id, modified: '2025-01-01T00:00:00Z', affected })]
  })
  const cwd = t.testdir({
    ...Object.fromEntries(files),
    'image.cdx.json': bill,
    'osv-scanner': { Debian: {}, npm: {} },
  })
  const options = { cwd, env: { PATH, OSV_SCANNER_LOCAL_DB_CACHE_DIRECTORY: cwd } }
  for (const ecosystem of ['Debian', 'npm']) {
    const names = files.map(([name]) => name)
    execFileSync('zip', [`osv-scanner/${ecosystem}/all.zip`, ...names], options)
  }

  const words = ['scan', 'source', '--offline', '--format=json', '-L', 'image.cdx.json']
  const { stdout, stderr } = spawnSync('osv-scanner', words, { ...options, encoding: 'utf8' })
  const { results } = JSON.parse(stdout) as {
    results: { packages: { vulnerabilities: { id: string }[] }[] }[]
  }
  const found = results.flatMap((one) => one.packages).flatMap((one) => one.vulnerabilities)
  t.same(found.map(({ id }) => id).sort(), open, 'each once', { stderr })
})

/** Returns the rows for version 6 of grype's database. */
function grypeRows(): string {
  const vulnerability = (row: number, id: string, type: string, fixed: string): string => {
    const ranges = [{ version: { type, constraint: `< ${fixed}` } }]
    return `
      insert into blobs values (${row}, '${JSON.stringify({ id })}'), (${100 + row}, '${JSON.stringify({ ranges })}');
      insert into vulnerability_handles (id, name, status, provider_id, blob_id)
        values (${row}, '${id}', 'active', '${type === 'deb' ? 'debian' : 'nvd'}', ${row});`
  }
  const ofDebian = advisories.map(
    ({ id, source, fixed }, at) => `${vulnerability(at + 2, id, 'deb', fixed)}
      insert or ignore into packages (ecosystem, name) values ('deb', '${source}');
      insert into affected_package_handles (vulnerability_id, operating_system_id, package_id, blob_id)
        select ${at + 2}, 1, id, ${at + 102} from packages where name = '${source}';`,
  )
  return `
    insert into providers (id) values ('debian'), ('nvd');
    insert into operating_systems (id, name, release_id, major_version, minor_version, label_version, channel)
      values (1, 'debian', 'debian', '12', '', '', '');
    ${vulnerability(1, 'TEST-node', 'semver', '24.2.0')}
    insert into cpes (id, part, vendor, product) values (1, 'a', 'nodejs', 'node.js');
    insert into affected_cpe_handles (vulnerability_id, cpe_id, blob_id) values (1, 1, 101);
    ${ofDebian.join('')}`
}

await t.test(
  'grype finds Node.js and the Debian packages',
  needs('grype', 'sqlite3'),
  async (t) => {
    const cwd = t.testdir({ 'image.cdx.json': bill })
    const env = {
      PATH,
      HOME: cwd,
      GRYPE_DB_CACHE_DIR: cwd,
      GRYPE_DB_AUTO_UPDATE: 'false',
      GRYPE_DB_VALIDATE_BY_HASH_ON_START: 'false',
      GRYPE_CHECK_FOR_APP_UPDATE: 'false',
    }
    const run = (program: string, ...words: string[]): string =>
      execFileSync(program, words, { cwd, env, encoding: 'utf8' })
    // The import makes all other tables.
    const metadata = `
    create table db_metadata (build_timestamp datetime, model integer, revision integer, addition integer);
    insert into db_metadata values (datetime(), 6, 1, 4);`
    run('sqlite3', 'empty.db', metadata)
    run('grype', 'db', 'import', 'empty.db')
    run('sqlite3', '6/vulnerability.db', grypeRows())

    const { matches } = JSON.parse(run('grype', 'sbom:image.cdx.json', '--output=json')) as {
      matches: { vulnerability: { id: string }; artifact: { name: string } }[]
    }
    const found = new Set(matches.map(({ vulnerability }) => vulnerability.id))
    t.same([...found].sort(), [...open, 'TEST-node'].sort())
    t.ok(
      matches.some(({ artifact }) => artifact.name === 'bsdutils'),
      'a binary package is compared by the version of its source',
    )
  },
)
