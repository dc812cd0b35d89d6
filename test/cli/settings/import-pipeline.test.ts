// @integration
/** `countersign import` in a pipeline: what approvers are told, and values that were rolled back. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir({})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const job = {
  GITHUB_ACTIONS: 'true',
  GITHUB_SHA: 'a1'.repeat(20),
  GITHUB_ACTOR: 'erin',
  GITHUB_SERVER_URL: 'https://git.example',
  GITHUB_REPOSITORY: 'shop/config',
  GITHUB_RUN_ID: '7',
}

const cli = (line: string, environment = {}) =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client, environment })

async function imported(text: string, more = '', environment: object = job) {
  await writeFile(path.join(workingDirectory, 'shop.env'), text)
  const ran = await cli(
    `import shop.env --below /prod/payments --as agent --yes --json${more}`,
    environment,
  )
  const changes = ran.exit === 0 ? (ran.json.result['changes'] as { changeId: string }[]) : []
  return { ran, id: changes[0]?.changeId ?? '' }
}

async function approve(id: string): Promise<void> {
  for (const person of ['bob', 'carol']) await cli(`approve ${id} --as ${person} --yes`)
  t.equal((await client.getChange(id)).value.state, 'ACTIVE')
}

await t.test('approvers see commit, repository and job, and no model is needed', async (t) => {
  const { id } = await imported('RATE=5\n')
  const { stdout } = await cli(`show ${id}`)
  t.match(stdout, job.GITHUB_SHA)
  t.match(stdout, 'https://git.example/shop/config/actions/runs/7')
  t.match(stdout, 'Started by erin')
  await approve(id)
})

await t.test('so they do in Gitea and GitLab', async (t) => {
  const gitea = { ...job, GITEA_ACTIONS: 'true', GITHUB_RUN_NUMBER: '3' }
  const gitLab = {
    GITLAB_CI: 'true',
    CI_COMMIT_SHA: job.GITHUB_SHA,
    GITLAB_USER_LOGIN: 'erin',
    CI_PROJECT_URL: 'https://git.example/shop/config',
    CI_JOB_URL: 'https://git.example/shop/config/-/jobs/9',
  }
  for (const [name, environment, started] of [
    ['A', gitea, 'Gitea Actions, run 3: https://git.example/shop/config/actions '],
    ['B', gitLab, `GitLab CI: ${gitLab.CI_JOB_URL}`],
  ] as const) {
    const { id } = await imported(`${name}=1\n`, '', environment)
    const shown = (await cli(`show ${id}`)).stdout.replace(/\s+/g, ' ')
    t.match(shown, job.GITHUB_SHA)
    t.match(shown, `Started by erin in ${started}`)
    await cli(`withdraw ${id} --as agent --yes`)
  }
})

await t.test('the refusal names who is left if an approver started the job', async (t) => {
  const { ran } = await imported('C=1\n', '', { ...job, GITHUB_ACTOR: 'bob' })
  t.match(ran.json.error, {
    code: 'POLICY_UNSATISFIABLE',
    message: /^bob asked for this change.* Only carol can approve this now, and 2 are needed\.$/,
  })
})

await t.test('a value that was rolled back is proposed again only on purpose', async (t) => {
  const { id: bad } = await imported('RATE=6\n')
  await approve(bad)
  for (const person of ['bob', 'carol']) await cli(`rollback ${bad} --as ${person} --yes`)
  t.equal((await client.getChange(bad)).value.state, 'ROLLED_BACK')

  const { ran } = await imported('RATE=6\nOTHER=1\n')
  t.match(ran.json.error, {
    code: 'CHANGE_ROLLED_BACK',
    details: { paths: ['/prod/payments/RATE'] },
  })
  t.equal(
    (await imported('RATE=6\n', ' --retry 00000000')).ran.json.error.code,
    'CHANGE_ROLLED_BACK',
  )
  t.equal((await imported('RATE=6\n', ' --retry yes')).ran.json.error.code, 'USAGE')
  t.equal((await imported('RATE=7\n', ' --dry-run')).ran.exit, 0, 'another value is free')

  const { id } = await imported('RATE=6\n', ` --retry ${bad.slice(0, 8)}`)
  t.match((await cli(`show ${id}`)).stdout, `Change ${bad.slice(0, 8)} was rolled back`)
  await approve(id)
  await approve((await imported('RATE=7\n')).id)
  t.equal((await imported('RATE=6\n', ' --dry-run')).ran.exit, 0, 'it has been approved since')
})
