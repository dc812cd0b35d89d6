// @slow
/** A plain `init` is the cluster that we recommend, and an older cluster gets there with one change. */
import { execFileSync } from 'node:child_process'
import { cp, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { readClusterDirectory } from '../../../src/client/api/index.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { run } from '../terminal.js'
import { lowerLevel } from '../../support/older-cluster.js'

const founders = ['alice', 'bob', 'carol']
const people = founders.map((id) => `--person ${id}.key-request.json`).join(' ')

async function setup(t: Test) {
  const workingDirectory = t.testdir()
  const type = (line: string) => run([...line.split(' '), '--yes'], { workingDirectory })
  for (const id of founders) await type(`key new --as ${id}`)
  const genesisOf = async (options: string) => {
    const { exit, stderr } = await type(`init ${options}`)
    t.equal(exit, 0, stderr)
    return (await readClusterDirectory(path.join(workingDirectory, '.countersign'))).genesis
  }
  return { workingDirectory, type, genesisOf }
}

for (const [options, readers] of [
  [people, 'members'],
  [`${people} --private --stages`, 'members'],
  [`${people} --public`, undefined],
  ['--example', undefined],
  ['--example --private', 'members'],
] as const) {
  await t.test(`readers after init ${options}`, async (t) => {
    t.equal((await (await setup(t)).genesisOf(options)).readers, readers)
  })
}

await t.test('a genesis file is private unless it or an option says otherwise', async (t) => {
  for (const [line, option, readers] of [
    ['', '', 'members'],
    ['', ' --public', undefined],
    ['readers: anybody', '', undefined],
  ] as const) {
    await t.test(`${line}${option}` || 'silent', async (t) => {
      const { workingDirectory, type, genesisOf } = await setup(t)
      await type(`init ${people} --draft founding.yaml`)
      t.match(await type('init --genesis-file founding.yaml --public'), { exit: 2 })
      const file = path.join(workingDirectory, 'founding.yaml')
      await writeFile(file, (await readFile(file, 'utf8')).replace('readers: members', line))
      t.equal((await genesisOf(`--genesis-file founding.yaml${option}`)).readers, readers)
    })
  }
})

const watched = { bake: { reports: { from: ['reporters'] } }, rollback: { plan: 'inverse' } }

for (const [option, shares] of [
  ['', [10, 100]],
  [' --no-stages', undefined],
] as const) {
  await t.test(`the nodes watch staging and production: init${option}`, async (t) => {
    const { genesisOf } = await setup(t)
    const { policies } = await genesisOf(`${people} --low-risk /staging/**${option}`)
    const rules = policies.find(({ name }) => name === 'config')?.document.rules ?? []
    t.match(rules, [watched, watched])
    t.strictSame(
      rules.map(({ stages }) => stages?.map((stage) => 'share' in stage && stage.share)),
      [shares, undefined],
    )
  })
}

await t.test('`git add -A` takes the public files, and no private key', async (t) => {
  const { workingDirectory, type, genesisOf } = await setup(t)
  await type('key new --node n9=127.0.0.9')
  await genesisOf(`${people} --place node-1=elsewhere`)
  t.match(await type('witness init witness --name witness.example/w'), { exit: 0 })
  const git = (...words: string[]) =>
    execFileSync('git', words, { cwd: workingDirectory, encoding: 'utf8', stdio: 'pipe' })
  git('init')
  git('add', '-A')
  const added = git('ls-files').trim().split('\n')
  t.ok(added.includes('.countersign/genesis.json'))
  for (const file of added)
    t.notMatch(await readFile(path.join(workingDirectory, file), 'utf8'), 'PRIVATE KEY', file)
})

await t.test('a folder that exists is filled and not replaced, as a volume needs', async (t) => {
  const { workingDirectory, genesisOf } = await setup(t)
  const volumes = ['.countersign', 'node'].map((name) => path.join(workingDirectory, name))
  for (const volume of volumes) await mkdir(path.join(volume, 'lost+found'), { recursive: true })
  const inodes = () => Promise.all(volumes.map(async (volume) => (await stat(volume)).ino))
  const before = await inodes()
  await genesisOf(`${people} --place node-1=node`)
  t.strictSame(await inodes(), before)
  const names = (await Promise.all(volumes.map((volume) => readdir(volume)))).flat()
  t.ok(names.includes('node.json'))
  t.notMatch(names.join(), 'draft')
})

await t.test('a cluster as 0.6 made it gets all defaults by the advice of `status`', async (t) => {
  const cluster = await ProcessCluster.open({
    nodes: 1,
    async initOptions(folder) {
      const requests: string[] = []
      for (const id of founders) {
        const file = path.join(folder, 'keys', id)
        await runProgram(['key', 'new', id, '--out', `${file}.key.pem`, '--yes'])
        requests.push(`--person=${file}.key-request.json`)
      }
      return [
        ...requests,
        '--low-risk=/staging/**',
        '--pipelines',
        '--public',
        '--no-stages',
        '--yes',
      ]
    },
    async prepare(directory) {
      await lowerLevel(directory, 18)
      await cp(path.join(directory, '..', 'keys'), path.join(directory, 'people'), {
        recursive: true,
      })
    },
  })
  t.teardown(() => cluster.close())
  const type = (line: string) =>
    runProgram([...line.split(' '), '--dir', cluster.directory, '--yes'])
  const carry = async (line: string): Promise<void> => {
    const { stdout, stderr } = await type(`${line} --as alice`)
    const [, id = ''] = /^change ([\da-f]{32})/m.exec(stdout) ?? []
    t.ok(id, stderr)
    for (const by of ['bob', 'carol']) await type(`approve ${id} --as ${by}`)
    t.match((await type(`show ${id} --as bob --json`)).stdout, '"state":"ACTIVE"')
  }
  const { stdout } = await type('status --as alice')
  t.match(stdout, 'anybody who reaches a node can read it')
  t.match(stdout, 'under /prod/**, /staging/**, the nodes do not roll back')
  t.match(stdout, 'under /prod/**, changes do not go out in stages')
  t.match(stdout, /Once the level is raised.*\n {2}countersign propose --safe-defaults/)
  t.match((await type('propose --safe-defaults --as alice')).stderr, 'FEATURE_LEVEL')

  await carry('propose --set /sys/cluster/featureLevel=19 --title Raise')
  await carry('propose --safe-defaults')
  t.notMatch((await type('status --as alice')).stdout, 'safe defaults')
  t.match(
    (await type('propose --safe-defaults --as alice')).stderr,
    'has the safe defaults already',
  )
  const { genesisOf } = await setup(t)
  const { policies } = await genesisOf(`${people} --low-risk /staging/** --pipelines`)
  for (const { name, document } of policies) {
    const got = await type(`get /sys/policies/${name} --as alice`)
    t.strictSame(
      JSON.parse(got.stdout),
      JSON.parse(JSON.stringify(document)),
      `${name} is that of a new cluster`,
    )
  }
})
