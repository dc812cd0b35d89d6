/** The actions, the GitLab template and the example pipelines, with the packed package and a real node. */
import fs from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { parse } from 'yaml'
import { PipelineJob } from '../../../cluster/testing/harness/pipeline-job.js'
import { load } from '../../repo/runner-scripts.js'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'
import { gitLabJob } from './gitlab-job.js'
import { git, openPipelineStage, sha256Of } from './pipeline-stage.js'
import { needing, toolPath } from './workflow-tools.js'

type Variables = Readonly<Record<string, string>>

const { pinTemplate } = (await load('release/gitlab-template.js')) as {
  readonly pinTemplate: (template: string, defaults: { sha256: string; url: string }) => string
}

t.setTimeout(600_000)
const folder = t.testdir({ temporary: {}, home: {} })
const at = (name: string) => path.join(folder, name)
const stage = await openPipelineStage(folder)
const jobs: PipelineJob[] = []
t.teardown(async () => {
  await Promise.all(jobs.map((job) => job.cancel()))
  await stage.close()
})

const key = stage.keyOf('pipeline')
const [, keyLine = ''] = key.split('\n')
/** The example's pipeline may propose only deployments, so the jobs for settings run as its agent. */
const agentKey = stage.keyOf('agent')
const packageUrl = `${stage.url}/countersign.tgz`
const page = 'https://countersign.example/'
const changeIn = /(?:Proposed|Found) change (\w{8})/
const imageOf = (name: string) => `shop/${name}@sha256:${sha256Of(name)}`
const fileOf = (name: string) => readRepositoryFile(`cluster/pipelines/${name}`)
const awkward = '"; touch planted; $(touch planted) `touch planted` --version'
const reject = (id: string) => stage.countersign('reject', id, '--as=bob', '--reason=##[error]No')
const variablesIn = (file: string): Variables =>
  Object.fromEntries(
    [...fs.readFileSync(file, 'utf8').matchAll(/^([^=]+)=(.*)\n/gm)].map(([, name, value]) => [
      name!,
      value!,
    ]),
  )

function start(program: string, words: readonly string[], cwd: string, more: Variables) {
  const own = { PATH: toolPath, HOME: at('home'), TMPDIR: at('temporary') }
  const environment = { ...own, DEPLOYED: at('deployed'), ...more }
  const job = new PipelineJob(program, words, { cwd, environment })
  jobs.push(job)
  return job
}

/** Returns what deploy.sh got since the last call. */
function takeDeployed(): string | undefined {
  if (!fs.existsSync(at('deployed'))) return undefined
  const image = fs.readFileSync(at('deployed'), 'utf8')
  fs.rmSync(at('deployed'))
  return image
}

function filesWithKey(): string[] {
  return fs
    .readdirSync(at('temporary'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => path.join(entry.parentPath, entry.name))
    .filter((file) => fs.readFileSync(file).includes(keyLine))
}

/** Starts an action as a runner does: with its inputs, or their defaults, as variables. */
function action(
  name: string,
  given: Variables,
  cwd: string,
  more: Variables = {},
  root = repositoryRoot,
) {
  const { inputs, runs } = parse(fileOf(`github/${name}/action.yml`)) as {
    inputs: Record<string, { default?: string }>
    runs: { main: string }
  }
  const values: Variables = { key, sha256: stage.sha256, package: packageUrl, ...given }
  const variables = Object.entries(inputs).map(
    ([name, input]) =>
      [`INPUT_${name.toUpperCase()}`, values[name] ?? input.default ?? ''] as const,
  )
  const GITHUB_OUTPUT = at(`outputs-${jobs.length}`)
  const main = path.join(root, 'cluster/pipelines/github', name, runs.main)
  const all = { ...Object.fromEntries(variables), GITHUB_OUTPUT, ...more }
  const job = start(process.execPath, [main], cwd, all)
  return Object.assign(job, { outputs: () => variablesIn(GITHUB_OUTPUT) })
}

function gitLab(pipeline: string, name: string, cwd: string, more: Variables, url = packageUrl) {
  const template = pinTemplate(fileOf('gitlab/template.yml'), { sha256: stage.sha256, url })
  const jobs = fileOf(pipeline).replace('--pull-request', '--pull-request --as agent')
  const { IMAGE: image = '', REASON: reason = '', AGAIN: again = '', ...others } = more
  const { script, variables } = gitLabJob(template, jobs, name, {
    inputs: { image, reason, again },
    variables: { PIPELINE_KEY: at('file-variable'), ...others },
  })
  fs.writeFileSync(at('file-variable'), name === 'settings' ? agentKey : key, { mode: 0o644 })
  // Like a runner, `timeout` passes a cancellation on to all processes of the job.
  return start('timeout', ['10m', 'bash', '-eo', 'pipefail', '-c', script], cwd, variables)
}

/** Returns the option with which act runs a command in place of one of GitHub's actions. */
function standIn(name: string, run: string): string {
  const runs = { using: 'composite', steps: [{ shell: 'bash', run }] }
  fs.mkdirSync(at(name), { recursive: true })
  fs.writeFileSync(at(`${name}/action.yml`), JSON.stringify({ inputs: { path: {} }, runs }))
  return `--local-repository=actions/${name}@v7=${at(name)}`
}

/** Runs an example workflow with act, on this machine. It gets every action from a folder, and calls no other host. */
function act(workflow: string, cwd: string, event: string, ...options: readonly string[]) {
  const pinned = `sha256: ${stage.sha256}\n          package: ${packageUrl}`
  const filled = fileOf(workflow)
    .replace('sha256: SHA256', pinned)
    .replace(/( +)files: .*/, '$&\n$1as: agent')
  fs.writeFileSync(at('workflow.yml'), filled)
  fs.cpSync(path.join(repositoryRoot, 'cluster/pipelines'), at('ours/cluster/pipelines'), {
    recursive: true,
  })
  fs.writeFileSync(at('ours/package.json'), '{ "type": "module" }')
  const words = [
    event,
    `--workflows=${at('workflow.yml')}`,
    '--platform=ubuntu-latest=-self-hosted',
    `--local-repository=OWNER/REPO@COMMIT=${at('ours')}`,
    standIn('checkout', 'cp -a "$CLONE/." .'),
    standIn('upload-artifact', 'cp "${{ inputs.path }}" "$DEPLOYED.receipt"'),
    `--env=CLONE=${cwd}`,
    '--action-offline-mode',
    '--no-cache-server',
    '--container-daemon-socket=-',
    '--secret=PIPELINE_KEY',
    '--secret=GITHUB_TOKEN=job-token',
    `--env=GITHUB_API_URL=${stage.url}`,
    `--env=GITHUB_SERVER_URL=${stage.url}`,
    '--env=GITHUB_REPOSITORY=shop/config',
    `--env=COUNTERSIGN_PAGE=${page}`,
    ...options,
  ]
  const DOCKER_HOST = `unix://${at('no-engine')}`
  return start('act', words, cwd, {
    PIPELINE_KEY: event === 'pull_request' ? agentKey : key,
    ACT_DISABLE_VERSION_CHECK: '1',
    DOCKER_HOST,
  })
}

await t.test(
  'the action runs no package but the pinned one, and explains wrong input',
  async (t) => {
    const cwd = stage.clone()
    const cases: readonly (readonly [Variables, number, string])[] = [
      [{ package: `${stage.url}/changed.tgz` }, 1, `and not the pinned ${stage.sha256}`],
      [
        { package: `${stage.url}/missing.tgz?token=hidden` },
        1,
        'missing.tgz. Set the input package',
      ],
      [{ package: '' }, 2, 'belongs to no release'],
      [{ sha256: '' }, 2, 'The input sha256 is empty'],
      [{ sha256: 'SHA256' }, 2, '64 hexadecimal digits'],
      [{ key: '' }, 2, 'A pull request from a fork gets no secrets'],
      [{ artifact: '' }, 2, 'The input artifact is empty'],
      [{ options: '--manifest\n--max-age 1h' }, 2, 'Line 2 of the input options'],
      [{ options: '--help' }, 2, 'error USAGE'],
      [{ artifact: '--version' }, 2, 'error '],
      [{ again: '-V' }, 2, 'this is not a change id'],
    ]
    for (const [given, exit, text] of cases) {
      const job = action('gate', { artifact: imageOf('a'), for: 'prod/a', ...given }, cwd)
      t.equal(await job.ended, exit, JSON.stringify(given))
      t.match(/^::error::.*/m.exec(job.log)?.[0], text)
      t.equal(job.outputs()['exit-code'], String(exit))
    }
    t.notMatch(await stage.countersign('changes', '--as=bob'), 'prod/a', 'nothing was proposed')
    t.same(fs.readdirSync(at('temporary')), [])
  },
)

await t.test(
  "the action keeps the gate's exit codes, and gives its results as outputs",
  async (t) => {
    const cwd = stage.clone('--depth=1')
    const artifact = imageOf('b')
    const gate = (more: Variables) => action('gate', { artifact, for: 'prod/b', ...more }, cwd)
    const asked = gate({ wait: '0', reason: awkward, options: '\n  --title=Ship it \n' })
    t.equal(await asked.ended, 15)
    const { change = '', url } = asked.outputs()
    t.match(url, `/#/changes/${change}`)
    t.match(asked.log, /^::warning::The clone is shallow/)
    const shown = await stage.countersign('show', change, '--as=bob')
    for (const text of [awkward, 'Ship it']) t.ok(shown.includes(text), text)
    t.notOk(fs.existsSync(path.join(cwd, 'planted')))

    const cancelled = gate({})
    await cancelled.says(changeIn)
    t.same(filesWithKey(), [], 'no file has the key, even while the gate waits')
    t.equal(await cancelled.cancel(), 130)

    await reject(change)
    const refused = gate({})
    t.equal(await refused.ended, 12)
    t.match(refused.outputs(), { 'error-code': 'DEPLOYMENT_REJECTED', receipt: /^$/ })
    t.match(refused.log, /^::error::error DEPLOYMENT_REJECTED: .*%0A {2}next: .*--again/m)
    t.match(refused.log, /^::stop-commands::(.+)\n[^]*^::\1::\n::error::.*\n$/m)

    const again = gate({ again: change, reason: 'Bob agrees now' })
    await stage.approve(await again.says(changeIn))
    t.equal(await again.ended, 0)
    t.match(again.log, /^approved {2}shop\/b for prod\/b\n.*\n.*approved by bob, carol/m)
    t.match(again.outputs(), {
      'exit-code': '0',
      digest: `sha256:${sha256Of('b')}`,
      approvers: 'bob,carol',
    })
    const receipt = `--receipt=${path.join(cwd, again.outputs()['receipt']!)}`
    await stage.countersign('verify-artifact', artifact, '--for=prod/b', receipt)
    t.same(fs.readdirSync(at('temporary')), [])
  },
)

await t.test('the action of a release finds the package of that release', async (t) => {
  fs.cpSync(path.join(repositoryRoot, 'cluster/pipelines'), at('tagged/cluster/pipelines'), {
    recursive: true,
  })
  fs.writeFileSync(at('tagged/package.json'), '{ "type": "module", "version": "1.2.3" }')
  const runner = { GITHUB_SERVER_URL: stage.url, GITHUB_ACTION_REPOSITORY: 'some/fork' }
  const given = { artifact: imageOf('b'), for: 'prod/b', package: '' }
  t.equal(await action('gate', given, stage.clone(), runner, at('tagged')).ended, 0)
  t.equal(stage.sent.at(-1)?.route, '/some/fork/releases/download/v1.2.3/countersign-1.2.3.tgz')
})

await t.test('act runs the example for GitHub', needing('act'), async (t) => {
  const cwd = stage.clone()
  const image = imageOf('act')
  const deploy = (...inputs: readonly string[]) =>
    act(
      'github-actions.yml',
      cwd,
      'workflow_dispatch',
      ...[`image=${image}`, ...inputs].map((input) => `--input=${input}`),
    )
  const first = deploy()
  const id = await first.says(changeIn)
  await reject(id)
  t.equal(await first.ended, 1)
  t.equal(takeDeployed(), undefined)
  const second = deploy(`again=${id}`, `reason=${awkward}`)
  await stage.approve(await second.says(changeIn))
  t.equal(await second.ended, 0, second.log)
  t.equal(takeDeployed(), image)
  await stage.countersign(
    'verify-artifact',
    image,
    '--for=prod/payments',
    `--receipt=${at('deployed.receipt')}`,
  )
})

await t.test('the example for GitLab deploys what is approved, and nothing else', async (t) => {
  const cwd = stage.clone()
  const IMAGE = imageOf('gitlab')
  const job = (name: string, more: Variables = {}, url?: string) =>
    gitLab('gitlab-ci.yml', name, cwd, { IMAGE, REASON: '', AGAIN: '', ...more }, url)
  const results = () => variablesIn(path.join(cwd, 'countersign-gate.env'))

  const REASON = `${awkward} $DEPLOY_TOKEN`
  const first = job('approval', { REASON, DEPLOY_TOKEN: 'not for approvers' })
  const AGAIN = await first.says(changeIn)
  t.match(await stage.countersign('show', AGAIN, '--as=bob'), REASON, 'a reason stays text')
  t.same(filesWithKey(), [])
  await reject(AGAIN)
  t.equal(await first.ended, 12)
  t.match(results(), { GATE_EXIT_CODE: '12', GATE_ERROR_CODE: 'DEPLOYMENT_REJECTED' })
  t.equal(await job('deploy').ended, 12)
  t.notOk(fs.existsSync(path.join(cwd, 'planted')))

  const answer = { AGAIN, REASON: 'Bob agrees now' }
  const second = job('approval', answer)
  const approved = await second.says(changeIn)
  await stage.approve(approved)
  t.equal(await second.ended, 0)
  t.match(results(), { GATE_CHANGE: approved, GATE_APPROVERS: 'bob,carol' })

  const changed = `${stage.url}/changed.tgz`
  const tarball = Buffer.from(await (await fetch(changed)).arrayBuffer())
  const cases: readonly (readonly [Variables, number, string])[] = [
    [{ PINNED_PACKAGE_URL: changed }, 1, 'It was not run'],
    [
      { PINNED_PACKAGE_URL: changed, [`PINNED_PACKAGE_SHA256_${sha256Of(tarball)}`]: 'x' },
      1,
      'not run',
    ],
    [{ PINNED_PACKAGE_URL: `${stage.url}/missing.tgz` }, 1, 'Cannot download'],
    [{ PIPELINE_KEY: key }, 2, 'the type File'],
    [{ PIPELINE_KEY: '' }, 5, 'This job has no PIPELINE_KEY'],
    ...['', '-h', '--version'].map((IMAGE) => [{ IMAGE }, 2, 'error '] as const),
    [{ IMAGE: imageOf('c'), REASON: '--version', AGAIN: '-V' }, 2, 'not a change id'],
  ]
  for (const [given, exit, text] of cases) {
    const ran = job('deploy', given)
    t.equal(await ran.ended, exit, text)
    t.match(ran.log, text)
  }
  t.equal(takeDeployed(), undefined)

  const elsewhere = { TARGET: 'test', COUNTERSIGN_DIR: 'other', NODE_OPTIONS: '--require=missing' }
  t.equal(await job('deploy', { ...answer, ...elsewhere }).ended, 0)
  t.equal(takeDeployed(), IMAGE, 'no variable names the cluster or the target')
  await stage.countersign(
    'deployments',
    'revoke',
    IMAGE,
    '--for=prod/payments',
    '--as=bob',
    '--reason=Bad',
  )
  t.equal(await job('deploy', answer).ended, 16, '--again does not pass a later revocation')
  t.same(fs.readdirSync(at('temporary')), [])
})

/** Pushes a branch that sets `name`, and then lets main move on. Returns the branch's commit. */
function branchBehindMain(name: string): string {
  git(stage.origin, 'checkout', '-b', name)
  const head = stage.commit(`settings/${name}.env`, 'RATE=5\n')
  git(stage.origin, 'checkout', 'main')
  stage.commit(`settings/since-${name}.env`, 'RATE=6\n')
  return head
}

/** Waits until a job has written a comment that has the text, and returns that request. */
async function commentWith(job: PipelineJob, text: string) {
  for (;;) {
    const found = stage.sent.find(
      ({ route, body }) => /(comments|notes)$/.test(route) && body.includes(text),
    )
    if (found !== undefined) return found
    if (!job.isRunning) throw new Error(job.log)
    await delay(50)
  }
}

async function approveFrom({ body }: { readonly body: string }): Promise<void> {
  await stage.approve(/#\/changes\/(\w+)/.exec(body)![1]!)
}

function pullRequestEvent(number: number, sha: string): string {
  const pull = {
    number,
    state: 'open',
    title: 'Raise the rate',
    head: { sha },
    base: { ref: 'main' },
    user: { login: 'erin' },
    html_url: `https://git.example/shop/config/pull/${number}`,
  }
  stage.answers.set(`/repos/shop/config/pulls/${number}`, pull)
  const event = { action: 'opened', pull_request: pull, repository: { default_branch: 'main' } }
  fs.writeFileSync(at('event.json'), JSON.stringify(event))
  return at('event.json')
}

await t.test('act runs the example for pull requests', needing('act'), async (t) => {
  const head = branchBehindMain('one')
  const event = `--eventpath=${pullRequestEvent(1, head)}`
  const job = act('pull-requests-github.yml', stage.clone('--branch=one'), 'pull_request', event)
  const comment = await commentWith(job, 'one/RATE')
  t.match(comment.token, 'job-token')
  await approveFrom(comment)
  t.equal(await job.ended, 0, job.log)
  t.match(stage.sent.findLast(({ route }) => route.endsWith(head))?.body, '"state":"success"')
})

await t.test('on Gitea, the action imports the result of the merge', async (t) => {
  const runner = {
    GITEA_ACTIONS: 'true',
    GITHUB_ACTIONS: 'true',
    GITHUB_SERVER_URL: stage.url,
    GITHUB_API_URL: stage.url,
    GITHUB_REPOSITORY: 'shop/config',
    GITHUB_EVENT_NAME: 'pull_request',
    GITHUB_EVENT_PATH: pullRequestEvent(2, branchBehindMain('two')),
  }
  const given = {
    files: 'settings',
    below: '/prod/gitea',
    as: 'agent',
    key: agentKey,
    token: 'forge-token',
    wait: '',
  }
  const job = action('pull-request', given, stage.clone('--branch=two'), runner)
  t.equal(await job.ended, 0, job.log)
  t.match((await commentWith(job, 'since-two/RATE')).token, 'forge-token')
  const shallow = action('pull-request', given, stage.clone('--branch=two', '--depth=1'), runner)
  t.equal(await shallow.ended, 1)
  t.match(shallow.log, '::error::Cannot merge main.')
})

await t.test('the example for merge requests imports the result of the merge', async (t) => {
  const sha = branchBehindMain('three')
  stage.answers.set('/projects/3/merge_requests/3', {
    iid: 3,
    state: 'opened',
    title: 'Raise the rate',
    sha,
    target_branch: 'main',
    author: { username: 'erin' },
    web_url: 'https://git.example/shop/config/-/merge_requests/3',
  })
  const job = gitLab('pull-requests-gitlab.yml', 'settings', stage.clone('--branch=three'), {
    COUNTERSIGN_PAGE: page,
    GITLAB_CI: 'true',
    GITLAB_TOKEN: 'project-token',
    CI_API_V4_URL: stage.url,
    CI_PROJECT_ID: '3',
    CI_PROJECT_URL: 'https://git.example/shop/config',
    CI_PIPELINE_ID: '1',
    CI_COMMIT_SHA: sha,
    CI_DEFAULT_BRANCH: 'main',
    CI_MERGE_REQUEST_IID: '3',
    CI_MERGE_REQUEST_EVENT_TYPE: 'detached',
  })
  await approveFrom(await commentWith(job, 'since-three/RATE'))
  t.equal(await job.ended, 0, job.log)
})

await t.test('no job has printed the key', async (t) => {
  t.match(keyLine, /^[\w+/=]{40,}$/)
  t.same(
    jobs.filter(({ log }) => log.includes(keyLine) || log.includes(agentKey.split('\n')[1]!)),
    [],
  )
})

const linters = needing('actionlint', 'shellcheck', 'check-jsonschema')

await t.test('the files are valid for their CI systems', linters, async (t) => {
  // As local actions, ours are checked too, with the inputs and outputs that the examples name.
  const project = at('linted')
  fs.cpSync(
    path.join(repositoryRoot, 'cluster/pipelines'),
    path.join(project, 'cluster/pipelines'),
    { recursive: true },
  )
  fs.cpSync(path.join(repositoryRoot, '.github'), path.join(project, '.github'), {
    recursive: true,
  })
  git(project, 'init')
  for (const name of [
    'github-actions.yml',
    'pull-requests-github.yml',
    'pull-requests-gitea.yml',
  ]) {
    const local = fileOf(name).replace(/uses: \S*OWNER\/REPO(\S+)@COMMIT/, 'uses: .$1')
    fs.writeFileSync(path.join(project, '.github/workflows', name), local)
  }
  const template = pinTemplate(fileOf('gitlab/template.yml'), {
    sha256: stage.sha256,
    url: packageUrl,
  })
  const [header = '', body = ''] = template.split('\n---\n')
  const filled = ['gitlab-ci.yml', 'pull-requests-gitlab.yml'].map((name) =>
    fileOf(name)
      .replace('remote: TEMPLATE_URL', `remote: ${stage.url}/template.yml`)
      .replace('integrity: INTEGRITY', `integrity: sha256-${'A'.repeat(43)}=`),
  )
  const forGitLab = [header, body, ...filled.flatMap((text) => text.split('\n---\n'))].map(
    (text, number) => {
      fs.writeFileSync(at(`gitlab-${number}.yml`), text)
      return at(`gitlab-${number}.yml`)
    },
  )
  const { script } = gitLabJob(template, fileOf('pull-requests-gitlab.yml'), 'settings')
  fs.writeFileSync(at('job.sh'), `#!/bin/sh\n${script}\n`)
  const checks = [
    ['actionlint'],
    ['check-jsonschema', '--builtin-schema=vendor.gitlab-ci', ...forGitLab],
    [
      'shellcheck',
      '--exclude=SC2034',
      at('job.sh'),
      path.join(repositoryRoot, 'scripts/release/publish.sh'),
    ],
  ]
  for (const [program = '', ...words] of checks) {
    const job = start(program, words, project, {})
    t.equal(await job.ended, 0, job.log || program)
  }
})
