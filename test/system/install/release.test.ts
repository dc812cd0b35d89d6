/**
 * `npm run release` and the workflow that publishes it, on a small repository with real git, npm and Helm. Docker, gh and
 * the registry are stand-ins that record their calls.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import fs from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { parse, parseAllDocuments } from 'yaml'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'
import { git, sha256Of } from './pipeline-stage.js'
import { needing, toolPath } from './workflow-tools.js'

type Variables = Readonly<Record<string, string>>

const program = { metadata: { component: { 'bom-ref': 'ours' } }, components: [], dependencies: [] }
const inImage = { program, node: '24.1.0', debian: '12', debianPackages: '', npmPackages: [] }
const record = '#!/bin/sh\necho "${0##*/} $*" >> "$CALLS"\n'
const standIns = {
  'build/docker': `${record}case "$*" in
    'build --quiet'*) cat >> "$CALLS"; [ -z "$NO_ARM" ] || { echo 'no match for platform' >&2; exit 1; } ;;
    build*arm64*) [ -z "$BROKEN_ARM" ] ;;
    save*) echo "$3" > "\${2#--output=}" ;;
    run*) cat > /dev/null; echo '${JSON.stringify(inImage)}' ;;
  esac`,
  'publish/helm': record,
  'publish/gh': `${record}if [ "$1" = api ]; then echo "$RELEASED"; else cat >> "$CALLS"; fi`,
}

const chart = (name: string, more = '') => `apiVersion: v2\nname: ${name}\nversion: 0.0.0\n${more}`
const folder = t.testdir({
  build: {},
  publish: {},
  home: {},
  repository: {
    '.gitignore': 'node_modules\n/release/\n',
    'package.json': '{ "name": "countersign", "version": "1.2.3", "type": "module" }',
    dist: { bundle: { 'countersign.cdx.json': '{}' } },
    cluster: {
      chart: {
        countersign: {
          'Chart.yaml': chart(
            'countersign',
            'dependencies: [{name: helpers, version: 0.0.0, repository: "file://../helpers"}]',
          ),
          'values.yaml': "image:\n  # Where the image is.\n  repository: ''\n",
          templates: { 'a.yaml': 'image: {{ .Values.image.repository }}:{{ .Chart.AppVersion }}' },
        },
        helpers: { 'Chart.yaml': chart('helpers', 'type: library') },
        examples: { 'values.yaml': '' },
      },
    },
  },
})
const root = path.join(folder, 'repository')
const calls = path.join(folder, 'calls')
const released = (name = '') => path.join(root, 'release', name)
for (const [name, text] of Object.entries(standIns))
  fs.writeFileSync(path.join(folder, name), text, { mode: 0o755 })
for (const name of ['scripts', 'cluster/Dockerfile', 'cluster/pipelines'])
  fs.cpSync(path.join(repositoryRoot, name), path.join(root, name), { recursive: true })
fs.symlinkSync(path.join(repositoryRoot, 'node_modules'), path.join(root, 'node_modules'))
git(root, 'init')
git(root, 'add', '.')
git(root, 'commit', '--no-gpg-sign', '--message=First')

function shell(script: string, variables: Variables = {}, standIn = 'build') {
  fs.writeFileSync(calls, '')
  const PATH = [path.join(folder, standIn), path.join(folder, 'build'), toolPath].join(':')
  const own = { PATH, HOME: path.join(folder, 'home'), CALLS: calls }
  const env = { ...own, npm_config_update_notifier: 'false', ...variables }
  const ran = spawnSync('bash', ['-eo', 'pipefail', '-c', script], {
    cwd: root,
    env,
    encoding: 'utf8',
  })
  return { exit: ran.status, log: ran.stdout + ran.stderr, calls: fs.readFileSync(calls, 'utf8') }
}

const { jobs } = parse(readRepositoryFile('.github/workflows/release.yml')) as {
  readonly jobs: Record<string, { readonly steps: readonly { name?: string; run?: string }[] }>
}
const release = 'node scripts/release/release.js'

/** Runs a step of the workflow for the tag v1.2.3. */
function step(name: string, more: Variables = {}) {
  const steps = Object.values(jobs).flatMap(({ steps }) => steps)
  const script = steps.find((each) => each.name === name)!.run!.replace('npm run release', release)
  const runner = {
    REGISTRY: 'registry.example',
    GITHUB_SERVER_URL: 'https://git.example',
    GITHUB_REPOSITORY: 'Shop/Countersign',
    GITHUB_REF_NAME: 'v1.2.3',
    GITHUB_ACTOR: 'erin',
    GH_TOKEN: 'job-token',
  }
  return shell(script, { ...runner, ...more }, name === 'Publish' ? 'publish' : 'build')
}

const withHelm = needing('helm')
const image = 'registry.example/shop/countersign'
const always = [
  '-chart.tgz',
  '-gitlab.yml',
  '-image.cdx.json',
  '-image.tar.gz',
  '.cdx.json',
  '.tgz',
]
const namesOf = (endings: readonly string[]) =>
  [
    'SHA256SUMS',
    'helpers-1.2.3-chart.tgz',
    ...endings.map((end) => `countersign-1.2.3${end}`),
  ].sort()

await t.test(
  'the workflow refuses a tag that is not the version, and a missing registry',
  async (t) => {
    t.equal(step('Check the tag').exit, 0)
    t.match(step('Check the tag', { GITHUB_REF_NAME: 'v1.2.4' }), { exit: 1, log: 'version 1.2.3' })
    t.match(step('Check the tag', { REGISTRY: '' }), { exit: 1, log: 'variable REGISTRY' })
    fs.writeFileSync(path.join(root, 'package.json'), '{ "version": "1.3.0-dev" }')
    t.equal(step('Check the tag', { GITHUB_REF_NAME: 'v1.3.0-dev' }).exit, 1)
    git(root, 'checkout', 'package.json')
  },
)

await t.test('a wrong address is refused before anything is built', async (t) => {
  for (const wrong of [
    { IMAGE_REPOSITORY: `${image}:1` },
    { DOWNLOAD_URL: 'https://a:b@git.example' },
  ])
    t.match(shell(release, wrong), {
      exit: 1,
      log: `Write ${Object.keys(wrong).join()} as`,
      calls: /^$/,
    })
})

await t.test(
  'without arm64 a release says what it lacks, and is not published',
  withHelm,
  async (t) => {
    const { exit, log } = shell(release, { NO_ARM: '1' })
    t.equal(exit, 0, log)
    t.match(log, /warning: There is no image for arm64\. .* node:\S+ .*no match for platform/)
    t.match(log, /warning: .*IMAGE_REPOSITORY is not set.\nwarning: .*DOWNLOAD_URL is not set/)
    t.same(fs.readdirSync(released()).sort(), namesOf(always))
    t.match(step('Publish'), { exit: 1, log: 'no image for arm64', calls: /^$/ })
  },
)

await t.test('a build that fails for arm64 fails the release', withHelm, async (t) => {
  t.equal(shell(release, { BROKEN_ARM: '1' }).exit, 1)
  t.notOk(fs.existsSync(released()))
})

await t.test('the charts and the template default to what is published', withHelm, async (t) => {
  const { exit, log, calls } = step('Build')
  t.equal(exit, 0, log)
  t.notMatch(log, 'warning:')
  t.match(calls, /^docker build .*--platform=linux\/arm64 .*--tag=countersign:1.2.3-arm64 \.$/m)
  const forArm = ['-image-arm64.cdx.json', '-image-arm64.tar.gz']
  t.same(fs.readdirSync(released()).sort(), namesOf([...always, ...forArm]))
  const packaged = released('countersign-1.2.3-chart.tgz')
  t.match(shell(`helm template ${packaged}`).log, `image: ${image}:1.2.3`)
  t.match(shell(`helm show values ${packaged}`).log, '# Where the image is.')
  const [header] = parseAllDocuments(
    fs.readFileSync(released('countersign-1.2.3-gitlab.yml'), 'utf8'),
  )
  const url = 'https://git.example/Shop/Countersign/releases/download/v1.2.3/countersign-1.2.3.tgz'
  const sum = sha256Of(fs.readFileSync(released('countersign-1.2.3.tgz')))
  const inputs = { package: { default: url }, sha256: { default: sum } }
  t.has(header?.toJS(), { spec: { inputs } })
  t.match(shell('tar -tzf release/countersign-1.2.3.tgz').log, 'package/package.json')
})

await t.test(
  'the workflow publishes every file once, and names what users pin',
  withHelm,
  async (t) => {
    const { exit, log, calls } = step('Publish', { RELEASED: 'v1.2.2\nv1.2.30' })
    t.equal(exit, 0, log)
    const template = fs.readFileSync(released('countersign-1.2.3-gitlab.yml'))
    const wanted = [
      `docker tag countersign:1.2.3-arm64 ${image}:1.2.3-arm64\n`,
      `imagetools create --tag ${image}:1.2.3 ${image}:1.2.3-amd64 ${image}:1.2.3-arm64\n`,
      `helm push countersign-1.2.3-chart.tgz oci://${image}/charts\n`,
      `helm push helpers-1.2.3-chart.tgz oci://${image}/charts\n`,
      ` -- ${fs.readdirSync(released()).sort().join(' ')}\n`,
      git(root, 'rev-parse', 'HEAD'),
      sha256Of(fs.readFileSync(released('countersign-1.2.3.tgz'))),
      `sha256-${createHash('sha256').update(template).digest('base64')}`,
    ]
    t.same(
      wanted.filter((text) => !calls.includes(text)),
      [],
    )
    t.notMatch(calls + log, 'job-token')

    const again = step('Publish', { RELEASED: 'v1.2.2\nv1.2.3' })
    t.match(again, { exit: 1, log: 'is never replaced', calls: /^gh api .*\n$/ })
    fs.appendFileSync(released('countersign-1.2.3.tgz'), 'more')
    t.match(step('Publish'), { exit: 1, log: 'FAILED', calls: /^$/ })
  },
)
