// @integration
/** `gate --plan` and `verify-artifact --plan`. The last test needs OpenTofu. */
import { execFileSync, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { deploymentLimits } from '../../../src/domain/deployments/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
const directory = path.join(workingDirectory, '.countersign')
await run(['init', '--example'], { workingDirectory })
const client = await loneMachine(directory)
await tick(client, directory)

const secret = 'hunter2'
const cs = (...argv: string[]) => run(argv, { workingDirectory, client })
const target = ['--for', 'prod/network', '--json']
const gate = (...argv: string[]) =>
  cs('gate', ...argv, ...target, '--as', 'pipeline', '--wait', '0', '--trust-one-node')
const verify = (...argv: string[]) => cs('verify-artifact', ...argv, ...target)
const idOf = ({ json }: Ran) => String(json.error.details['changeId'])

function write(name: string, text: string): string {
  const file = path.join(workingDirectory, name)
  writeFileSync(file, text, { mode: 0o755 })
  return file
}

/** Returns the option for a program that says this of any file. */
function saying(action: string, resources = 1, configuration = {}): readonly string[] {
  const changes = Array.from({ length: resources }, (_, n) => ({
    address: `db.main[${n}]`,
    change: { actions: [action], before: { password: secret } },
  }))
  const head = { format_version: '1.2', planned_values: {}, configuration }
  const json = JSON.stringify({ ...head, resource_changes: changes })
  const script = `#!${process.execPath}\nconsole.log(${JSON.stringify(json)})`
  return ['--plan', write(`says-${action}-${resources}`, script)]
}

async function approve(asked: Ran): Promise<void> {
  for (const person of ['bob', 'carol']) await cs('approve', idOf(asked), '--as', person, '--yes')
}

await t.test('an approval holds only for the summary that its approvers saw', async (t) => {
  write('a.bin', 'a')
  const asked = await gate('a.bin', ...saying('create'))
  t.equal(asked.exit, 15)
  const { stdout } = await cs('show', idOf(asked))
  t.match(stdout, /destroy 0, replace 0, change 0, create 1[^]*db\.main\[0\]/)
  t.notMatch(stdout, secret)
  await approve(asked)
  const passed = { exit: 0, json: { result: { plan: { create: ['db.main[0]'] } } } }
  t.match(await gate('a.bin', ...saying('create')), passed)
  t.match(await verify('a.bin', ...saying('create')), passed)
  const other = { error: { message: /another summary/ } }
  t.match(await verify('a.bin', ...saying('delete')), { exit: 1, json: other })
  t.match(await gate('a.bin', ...saying('delete')), { exit: 16, json: other })
  t.match(await verify('a.bin'), { exit: 1, json: { error: { message: /with --plan/ } } })
  t.equal((await gate('a.bin')).exit, 16)
  t.match((await cs('deployments')).stdout, /a\.bin/)
})

await t.test('an approval that leaves out what runs is refused, with a way on', async (t) => {
  write('d.bin', 'd')
  const plain = saying('delete', 1, { root_module: { resources: [{ address: 'db.main' }] } })
  const asked = await gate('d.bin', ...plain)
  await approve(asked)
  await gate('d.bin', ...plain)
  const json = { error: { message: /what the plan runs.*Plan again/ } }
  t.match(await verify('d.bin', ...saying('delete')), { exit: 1, json })
  t.match(await gate('d.bin', ...saying('delete')), { exit: 16, json })
  await approve(await gate('d.bin', ...saying('delete'), '--again', idOf(asked), '--reason', 'new'))
  t.equal((await gate('d.bin', ...saying('delete'))).exit, 0)
})

await t.test('an approval of the bare digest does not pass for a plan', async (t) => {
  write('b.bin', 'b')
  await approve(await gate('b.bin'))
  const unseen = { exit: 16, json: { error: { message: /has no summary/ } } }
  t.match(await gate('b.bin', ...saying('delete')), unseen)
})

await t.test('what cannot be summarized is refused, and nothing of it is printed', async (t) => {
  write('c.bin', 'c')
  const cases = [
    [['gone.bin', ...saying('create')], /no plan file/],
    [['c.bin', '--plan', path.join(workingDirectory, 'missing')], /Cannot run/],
    [['c.bin', '--plan', write('talks', `#!/bin/sh\necho '{${secret}'`)], /^c.bin is not a plan.$/],
    [['c.bin', '--plan', write('fails', '#!/bin/sh\necho Error: no >&2; exit 1')], /Error: no/],
    [['c.bin', ...saying('create', deploymentLimits.planLinesMax + 1)], /the limit is/],
  ] as const
  for (const [argv, message] of cases)
    t.match(await gate(...argv), { json: { error: { message } } })
  t.equal((await gate('c.bin', ...saying('create', deploymentLimits.planLinesMax))).exit, 15)
})

// The command under test has no PATH, so it needs the program's full path.
const folders = [
  process.env['KUBERNETES_BIN'],
  ...(process.env['PATH'] ?? '').split(path.delimiter),
]
const tofu = folders
  .flatMap((folder) => (folder ? path.resolve(folder, 'tofu') : []))
  .find((program) => spawnSync(program, ['version']).status === 0)
const skip = tofu === undefined ? 'needs tofu' : false

await t.test('a real plan shows what it destroys, and no value', { skip }, async (t) => {
  const program = tofu ?? ''
  const plan = (resources: Readonly<Record<string, string>>): void => {
    const blocks = Object.entries(resources).map(
      ([name, body]) => `resource "terraform_data" "${name}" {\n${body}\n}\n`,
    )
    write('main.tf', blocks.join(''))
    execFileSync(program, ['plan', '-out', 'plan.bin'], { cwd: workingDirectory, stdio: 'pipe' })
  }
  plan({ changed: `input = "${secret}"`, replaced: 'triggers_replace = 1', gone: '' })
  execFileSync(program, ['apply', 'plan.bin'], { cwd: workingDirectory, stdio: 'pipe' })
  const runs = `provisioner "local-exec" {\ncommand = "echo ${secret}"\n}`
  plan({ changed: 'input = "other"', replaced: 'triggers_replace = 2', added: runs })
  const asked = await gate('plan.bin', '--plan', program)
  await approve(asked)
  const { json } = await gate('plan.bin', '--plan', program)
  t.strictSame(json.result['plan'], {
    create: ['terraform_data.added'],
    destroy: ['terraform_data.gone'],
    destroyThenCreate: ['terraform_data.replaced (triggers_replace)'],
    provision: ['terraform_data.added (local-exec)'],
    update: ['terraform_data.changed (input, output)'],
  })
  t.notMatch((await cs('show', idOf(asked), '--json')).stdout, secret)
  t.equal((await verify('plan.bin', '--plan', program)).exit, 0)
  const state = await gate('terraform.tfstate', '--plan', program)
  t.match(state, { json: { error: { message: /is not a plan/ } } })

  const atRemoval = 'provisioner "local-exec" {\nwhen = destroy\ncommand = "true"\n}'
  write(
    'gone.tf',
    `removed {\nfrom = terraform_data.gone\nlifecycle { destroy = true }\n${atRemoval}\n}`,
  )
  plan({ changed: '', replaced: '' })
  await approve(await gate('plan.bin', '--plan', program))
  t.match((await gate('plan.bin', '--plan', program)).json.result['plan'], {
    provision: ['terraform_data.gone (if its removed block has any)'],
  })
})
