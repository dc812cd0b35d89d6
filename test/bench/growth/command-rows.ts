/** The rows of the commands. Alice runs them, and those that propose mostly stop before they sign. */
import { folderOf, settingPath } from './company-size.js'
import type { Company, GrowthRow } from './company.js'

const folder = folderOf(1)
const setting = settingPath(1, 1)
const settingsFile = 'settings.yaml'

/** `ID` in the options stands for the chosen change. */
function command(name: string, options = '', more: Partial<GrowthRow> = {}): GrowthRow {
  const text = `${name} ${options}`.trim()
  return {
    name: text.replace(' --dry-run', '').replace(' --yes', ''),
    ask: ({ changeId }) => text.replace(/\bID\b/, changeId).split(' '),
    ...more,
    covers: [name, ...(more.covers ?? [])],
  }
}

const tried = (name: string, options: string, more?: Partial<GrowthRow>): GrowthRow =>
  command(name, `${options} --dry-run`, more)

/** Returns a row about a change that has just been proposed, and that these people have approved. */
function signing(name: string, options: string, rpc: string, ...approvers: string[]): GrowthRow {
  const before = async (company: Company): Promise<void> => {
    await company.propose(...(name === 'activate' ? ['--manual'] : []))
    await company.approve(...approvers)
  }
  return command(name, `ID ${options} --yes`.replace('  ', ' '), { before, covers: [rpc] })
}

async function withSettings(company: Company): Promise<void> {
  await company.edit(settingsFile, () => 'key_1: 0\n')
  await company.run('pull', settingsFile, `--below=${folder}`, `--use-cluster=${folder}`)
}

const withFile = (file: string, text: string): Partial<GrowthRow> => ({
  before: (company) => company.edit(file, () => text),
})

async function withPolicy(company: Company): Promise<void> {
  const text = await company.run('policy', 'show', 'team0')
  await company.edit('team0.yaml', () => text.replace('count: 2', 'count: 3'))
}

async function withNewKey(company: Company): Promise<void> {
  for (const end of ['key.pem', 'key-request.json'])
    await company.remove(`cluster/people/erin.${end}`)
  await company.run('key', 'new', 'erin')
}

export const commandRows: readonly GrowthRow[] = [
  command('status'),
  command('top', '--once'),
  command('whoami'),
  command('token'),
  command('people'),
  command('node list'),
  command('autopilot show'),
  command('inbox', '--as=bob'),
  command('changes'),
  command('changes', '--open'),
  command('changes', '--waiting --as=bob'),
  command('show', 'ID'),
  command('diff', 'ID'),
  command('diff', `${folder} ${folderOf(2)}`),
  command('receipt', 'ID --out=receipt.json', { before: (one) => one.remove('receipt.json') }),
  command('get', setting),
  command('get', `${setting} --verified`),
  command('list', folder),
  command('history', setting),
  command('history', folder),
  command('services'),
  command('services', 'svc1'),
  command('sealed list', folder),
  command('sealed list'),
  command('sealed key', 'svc1'),
  command('freeze list'),
  command('deployments'),
  command('incident list'),
  command('signal list'),
  command('blame', 'svc1'),
  command('audit policy'),
  command('complete', '-- approve 3'),
  command('policy show', 'team0'),
  command('policy check', 'team0.yaml', { before: withPolicy }),
  command('policy what-if', 'team0.yaml', { before: withPolicy }),
  command('policy what-if', '--without=person1'),
  command('preview', `--set=${setting}=1`, { covers: ['Changes.Preview', 'POST /previews'] }),
  command('propose', `--set=${setting}=1 --title=Timed --yes`, {
    before: (company) => company.withdrawAll(),
    covers: ['Changes.Propose', 'Changes.ProposeStream', 'Changes.AttachRisk', 'POST /messages'],
  }),
  signing('revise', '--set=/prod/fresh/revised=2', 'Changes.Propose'),
  signing('comment', 'Why? --as=bob', 'Changes.Comment'),
  signing('approve', '--as=carol', 'Changes.Decide', 'bob'),
  signing('reject', '--reason=No --as=bob', 'Changes.Decide'),
  signing('revoke', '--as=bob', 'Changes.Decide', 'bob'),
  signing('withdraw', '', 'Changes.Withdraw'),
  signing('activate', '', 'Changes.Activate', 'bob', 'carol'),
  signing('rollback', '', 'Changes.Rollback', 'bob', 'carol'),
  tried('redact', `ID --reason=Timed --set=${setting}=5`),
  tried('allow', `off --by=operators --set=${setting}=0`),
  tried('freeze add', `${folder} --until=2099-01-01T18:00Z --reason=Timed`),
  tried('services retire', 'svc1'),
  tried('import', `new.yaml --below=${folder}`, withFile('new.yaml', 'key_1: 7\nadded: 1\n')),
  command(
    'pull',
    `${settingsFile} --below=${folder} --use-cluster=${folder}`,
    withFile(settingsFile, 'key_1: 0\n'),
  ),
  command('drift', `${settingsFile} --below=${folder}`, { before: withSettings }),
  tried('person add', 'erin --group=team0', { before: withNewKey }),
  tried('person remove', 'person1'),
  tried('person groups', 'person1 --join=operators'),
  tried('person rename', 'person1 Pat'),
  tried('person suspend', 'person1'),
  tried('person sponsor', 'pipeline carol'),
]
