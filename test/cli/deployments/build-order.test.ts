// @slow
/** Builds that reach the gate out of order, each from a clone of its own. */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { parseDocument } from 'yaml'
import type { ChangeSummary } from '../../../src/domain/queries/index.js'
import { loneMachine, tick, type LoneMachine } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

const root = t.testdir()
const inRoot = (name: string): string => path.join(root, name)
const directory = inRoot('.countersign')
const offline = (line: string): Promise<Ran> => run(line.split(' '), { workingDirectory: root })
const humans = ['alice', 'bob', 'carol', 'dave']
for (const id of humans) await offline(`key new ${id}`)
const founders = humans.map((id) => `--person ${id}.key-request.json`).join(' ')
await offline(`init ${founders} --public --pipelines --low-risk /staging/ --draft founding.yaml`)
const draft = parseDocument(await readFile(inRoot('founding.yaml'), 'utf8'))
const scope = ['/deployments/**', '/staging/**', '/prod/**']
for (const id of ['ci', 'other']) {
  await offline(`key new ${id} --uses propose`)
  draft.addIn(['people'], { id, kind: 'agent', sponsor: 'alice', scope })
  draft.addIn(['keys'], { person: id, publicKeyFile: `${id}.key-request.json` })
}
await writeFile(inRoot('founding.yaml'), draft.toString())
await offline('init --genesis-file founding.yaml')

const environment = { PATH: process.env['PATH'] ?? '' }
const skip = spawnSync('git', ['--version']).status !== 0 && 'git is not installed'

function git(folder: string, line: string): string {
  const words = `-C ${folder} -c user.name=a -c user.email=a@example.com ${line}`.split(' ')
  return execFileSync('git', words, { cwd: root, env: environment }).toString().trim()
}

/** A job's commit, and the folder of the clone that it runs in. */
interface Job {
  readonly commit: string
  readonly clone: string
}

/** Adds commits, and clones at once, so that the clone has nothing that is pushed later. */
function push(clone: string, { commits = 1, options = '-q' } = {}): Job {
  if (skip) return { commit: '', clone }
  for (let at = 0; at < commits; at++) git('origin', `commit -q --allow-empty -m ${clone}-${at}`)
  git('.', `clone -q ${options} file://${inRoot('origin')} ${clone}`)
  return { commit: git(clone, 'rev-parse HEAD'), clone }
}

if (!skip) git('.', 'init -q -b main origin')
const early = push('early')
const late = push('late', { commits: 2 })
const shallow = push('shallow', { options: '--depth=1' })
const far = push('far', { commits: 25 })
if (!skip) git('origin', `checkout -q -b fix ${early.commit}`)
const branch = push('branch')
if (!skip) git('origin', 'checkout -q -b merged main')
if (!skip) git('origin', 'merge -q --no-ff -m merge fix')
const merge = push('merge', { commits: 0 })

/** The same job in a clone that cannot fetch, as when the checkout has kept no credentials. */
function cutOff({ commit, clone }: Job): Job {
  const copy = `${clone}-cut-off`
  if (skip) return { commit, clone }
  git('.', `clone -q file://${inRoot(clone)} ${copy}`)
  git(copy, 'remote remove origin')
  return { commit, clone: copy }
}
const earlyCutOff = cutOff(early)
const branchCutOff = cutOff(branch)

let client: LoneMachine

async function inNewCluster(name: string, body: (t: Test) => Promise<void>): Promise<void> {
  client = await loneMachine(directory)
  await tick(client, directory)
  await t.test(name, { skip }, body)
}

function as(person: string, line: string, how: Partial<TerminalOptions> = {}): Promise<Ran> {
  const signer = ['--yes', '--dir', directory, '--as', person, '--key', inRoot(`${person}.key.pem`)]
  return run([...line.trim().split(/ +/), ...signer], { workingDirectory: root, client, ...how })
}

const imageOf = (commit: string, tag = `sha-${commit.slice(0, 8)}`): string =>
  `registry.example/cart:${tag}@sha256:${createHash('sha256').update(tag).digest('hex')}`

/** Each returns the words that name what the commit builds. */
const kinds = {
  image: (commit: string): Promise<string> => Promise.resolve(imageOf(commit)),
  file: async (commit: string): Promise<string> => {
    await writeFile(inRoot(`${commit}.tar`), `built from ${commit}`)
    return `${inRoot(`${commit}.tar`)} --name cart`
  },
  release: async (commit: string): Promise<string> => {
    const spec = { containers: [{ name: 'main', image: imageOf(commit) }] }
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'cart' }, spec }
    await writeFile(inRoot(`${commit}.json`), JSON.stringify(pod))
    return `${inRoot(`${commit}.json`)} --manifest`
  },
}

const prod = '--for prod/cart'
const both = '--for staging/cart --then prod/cart'
const gateWords = 'gate --trust-one-node --wait 0'

async function gate(
  { commit, clone }: Job,
  more = prod,
  { build = kinds.image, person = 'ci', through = client } = {},
): Promise<Ran> {
  const line = `${gateWords} ${await build(commit)} --commit ${commit} ${more}`
  return as(person, line, { workingDirectory: inRoot(clone), environment, client: through })
}

const rows = (): ChangeSummary[] => client.machine.reads.changes({ limit: 100 }).toReversed()
const states = (): string =>
  rows()
    .map(({ state }) => state)
    .join(' ')
const id = (at: number): string => rows().at(at)?.changeId.slice(0, 8) ?? ''
const advised = ({ stderr }: Ran): string =>
  `${/--again [0-9a-f,]+/.exec(stderr)?.[0] ?? ''} --reason back`
const unordered = 'Nothing shows which of the two is newer'

async function approve(what = '--all'): Promise<void> {
  for (const person of ['bob', 'carol']) await as(person, `approve ${what}`)
}

async function stand(): Promise<void> {
  await tick(client, directory)
  await tick(client, directory, client.machine.logTime + 15 * 60_000)
}

for (const [kind, build] of Object.entries(kinds)) {
  for (const targets of [prod, both]) {
    const job = (one: Job): Promise<Ran> => gate(one, targets, { build })
    const each = (state: string): string => (targets === both ? `${state} ${state}` : state)

    await inNewCluster(`a slow older ${kind} displaces nothing: ${targets}`, async (t) => {
      await job(late)
      t.match(await job(early), { exit: 19, stderr: `A newer version waits, in change ${id(0)}` })
      t.equal(states(), each('OPEN'))
      await approve()
      t.match(await job(early), { exit: 19, stderr: 'A newer version is approved already' })
      t.match(await job(late), { exit: 0 })
    })

    await inNewCluster(`a newer ${kind} replaces the older: ${targets}`, async (t) => {
      await job(early)
      await job(far)
      t.equal(states(), `${each('WITHDRAWN')} ${each('OPEN')}`)
      t.match(await job(early), { exit: 19 })
    })

    await inNewCluster(`another branch's ${kind} waits beside it: ${targets}`, async (t) => {
      await job(late)
      t.match(await job(branch), { exit: 15, stderr: unordered })
      t.equal(states(), `${each('OPEN')} ${each('OPEN')}`)
      for (const at of [0, -1]) t.match((await as('bob', `show ${id(at)}`)).stdout, unordered)
      const { stderr } = await as('bob', 'approve --all')
      t.match(stderr, unordered)
      t.notMatch(stderr, 'newer version')
    })
  }
}

for (const [kind, build] of Object.entries(kinds)) {
  for (const targets of [prod, both]) {
    const job = (one: Job, more = ''): Promise<Ran> => gate(one, `${targets} ${more}`, { build })

    await inNewCluster(`approvers choose between unordered ${kind}s: ${targets}`, async (t) => {
      for (const one of [late, branch]) await job(one)
      await as('bob', `reject ${id(-1)} --reason older`)
      await approve()
      t.match([await job(late), await job(branch)], [{ exit: 0 }, { exit: 12 }])
    })

    await inNewCluster(`approving all lets the later ${kind} win: ${targets}`, async (t) => {
      for (const one of [late, branch]) await job(one)
      t.match(await as('bob', 'approve --all'), { exit: 0, stderr: unordered })
      t.match(await as('carol', 'approve --all'), { exit: 0 })
      t.match([await job(branch), await job(late)], [{ exit: 0 }, { exit: 19 }])
    })

    await inNewCluster(`an unordered ${kind} does not undo a later one: ${targets}`, async (t) => {
      for (const one of [late, branch]) await job(one)
      await approve(id(-1))
      await approve()
      t.match(await job(branch), { exit: 0 })
      const stopped = await job(late)
      t.match(stopped, { exit: 19 })
      t.notMatch(stopped.stderr, 'newer version')
      t.match(await job(late, advised(stopped)), { exit: kind === 'release' ? 15 : 0 })
    })
  }
}

await inNewCluster('the earlier of two unordered releases can be approved by name', async (t) => {
  const job = (one: Job): Promise<Ran> => gate(one, prod, { build: kinds.release })
  for (const one of [late, branch]) await job(one)
  const { stderr } = await as('bob', 'approve --all')
  t.match(stderr, new RegExp(`Left out: ${id(0)} .*Change ${id(1)} was proposed later`))
  t.match(stderr, `countersign approve ${id(0)}`)
  await approve(id(0))
  t.match(await job(late), { exit: 0 })
})

await inNewCluster('a numbered build that was overtaken in staging stops', async (t) => {
  const job = (tag: string, targets: string): Promise<Ran> =>
    as('ci', `${gateWords} ${imageOf('', tag)} ${targets}`)
  await job('41', both)
  await approve()
  await job('42', prod)
  await approve()
  await stand()
  t.match([await job('41', prod), await job('42', prod)], [{ exit: 19 }, { exit: 0 }])
})

await inNewCluster('a fix of an earlier version stops no later version', async (t) => {
  const job = (tag: string): Promise<Ran> => as('ci', `${gateWords} ${imageOf('', tag)} ${prod}`)
  for (const tag of ['1.5.0', '1.4.1']) await job(tag)
  await approve()
  t.match([await job('1.5.0'), await job('1.4.1')], [{ exit: 0 }, { exit: 0 }])
})

await inNewCluster('building a commit again does not make it the latest', async (t) => {
  const job = (tag: string, commit: string, more = ''): Promise<Ran> =>
    as('ci', `${gateWords} ${imageOf('', tag)} ${prod} --commit ${commit} ${more}`)
  await job('41', '1111111')
  await job('42', '2222222')
  const stopped = await job('43', '1111111')
  t.match(stopped, { exit: 19 })
  t.equal(states(), 'OPEN OPEN')
  t.match(await job('43', '1111111', advised(stopped)), { exit: 15 })
})

await inNewCluster('a revert is newer, and a rewritten history has no order', async (t) => {
  git('origin', 'checkout -q -b rewritten main')
  await writeFile(inRoot('origin/price'), '1')
  git('origin', 'add price')
  await gate(push('faulty'))
  git('origin', 'revert --no-edit HEAD')
  await gate(push('reverted', { commits: 0 }))
  t.equal(states(), 'WITHDRAWN OPEN')
  git('origin', 'reset -q --soft HEAD~2')
  const squashed = push('squashed')
  t.match(await gate(squashed), { exit: 15, stderr: unordered })
  await approve()
  t.match(await gate(squashed), { exit: 0 })
})

await inNewCluster('a shallow clone proves its parent, and no more', async (t) => {
  await gate(shallow)
  t.match(
    [await gate(late), await gate(earlyCutOff)],
    [{ exit: 19 }, { exit: 15, stderr: unordered }],
  )
  t.equal(states(), 'OPEN OPEN')
})

await inNewCluster('a clone proves what is too far back to be signed', async (t) => {
  await gate(far)
  t.match(await gate({ ...early, clone: far.clone }), { exit: 19 })
  t.match(await gate(earlyCutOff), { exit: 15 })
  await gate(far)
  t.equal(states(), 'OPEN WITHDRAWN')
})

const mayGoBack = 'This may go back to an older version'
const reviewOf = async (at: number): Promise<string> => (await as('bob', `show ${id(at)}`)).stdout

for (const [kind, build] of Object.entries(kinds)) {
  const job = (one: Job, more = ''): Promise<Ran> => gate(one, `${prod} ${more}`, { build })

  await inNewCluster(`a slow ${kind} fetches a commit that is far ahead`, async (t) => {
    await job(far)
    await approve()
    const slow = { commit: early.commit, clone: `slow-${kind}` }
    git('.', `clone -q file://${inRoot(earlyCutOff.clone)} ${slow.clone}`)
    git(slow.clone, `remote set-url origin file://${inRoot('origin')}`)
    const refs = git(slow.clone, 'show-ref --head')
    t.match(await job(slow), { exit: 19, stderr: 'A newer version is approved already' })
    t.equal(git(slow.clone, 'show-ref --head'), refs)
  })

  await inNewCluster(`approvers are told if nothing shows that a ${kind} is older`, async (t) => {
    await job(far)
    await approve()
    t.match(await job(earlyCutOff), { exit: 15 })
    t.match(await reviewOf(-1), `${mayGoBack}. Change ${id(0)}`)
    t.match((await as('bob', 'approve --all')).stderr, mayGoBack)
    await approve()
    t.match(await job(earlyCutOff), { exit: 0 })
    const knowing = { ...early, clone: far.clone }
    const stopped = await job(knowing)
    t.match(stopped, { exit: 19 }, 'a clone that knows overrules the approval')
    t.match(await job(knowing, advised(stopped)), { exit: 0 })
  })

  await inNewCluster(`a ${kind} that is far ahead raises no doubt`, async (t) => {
    await job(early)
    await approve()
    await job(far)
    t.notMatch(await reviewOf(-1), mayGoBack)
  })
}

await inNewCluster('a merge is newer than the branch that it has merged', async (t) => {
  await gate(merge)
  await approve()
  t.match(await gate(branchCutOff), { exit: 19 })
})

await inNewCluster('a job that runs again goes back only with --again', async (t) => {
  for (const one of [early, late]) {
    await gate(one, both)
    await approve()
    await stand()
  }
  const stopped = await gate(early, both)
  t.match([stopped, await gate(early)], [{ exit: 19 }, { exit: 19 }])
  for (const targets of [both, prod])
    t.match(await gate(early, `${targets} ${advised(stopped)}`), { exit: 0 })
  t.match(await gate(late), { exit: 0 })
})

await inNewCluster('going back prints the commands that revoke the newer builds', async (t) => {
  for (const one of [early, late, far]) {
    await gate(one)
    await approve()
  }
  const back = await gate(early, `${prod} ${advised(await gate(early))}`)
  t.equal(back.exit, 0)
  const commands = back.stderr.match(/deployments revoke .*/g) ?? []
  t.equal(commands.length, 2)
  t.notMatch((await gate(far)).stderr, 'revoke')
  for (const command of commands) {
    t.match(await as('alice', command), { exit: 0 })
    await approve()
  }
  t.match(
    [await gate(late), await gate(far), await gate(early)],
    [{ exit: 16 }, { exit: 16 }, { exit: 0 }],
  )
})

await inNewCluster('one --again gets a job through two gates that are not linked', async (t) => {
  const staging = '--for staging/cart'
  for (const one of [early, late]) {
    for (const target of [staging, prod]) await gate(one, target)
    await approve()
  }
  const again = advised(await gate(early, `${prod} ${advised(await gate(early, staging))}`))
  for (const target of [staging, prod])
    t.match(await gate(early, `${target} ${again}`), { exit: 0 })
})

await inNewCluster('what another pipeline or a person has had approved counts too', async (t) => {
  await gate(late, prod, { person: 'other' })
  await approve()
  t.match(await gate(early), { exit: 19 })
  await gate(far, prod, { person: 'alice' })
  await approve()
  t.match(await gate(late, prod, { person: 'other' }), { exit: 19 })
})

await inNewCluster('a renewal makes no version newer, and hides none', async (t) => {
  for (const one of [early, late]) {
    await gate(one)
    await approve()
  }
  await tick(client, directory, client.machine.logTime + 2 * 3_600_000)
  const renew = ({ commit, clone }: Job, more = ''): Promise<Ran> =>
    as('ci', `${gateWords} ${imageOf(commit)} ${prod} --commit ${commit} --max-age 1h ${more}`, {
      workingDirectory: inRoot(clone),
      environment,
      wallMs: client.machine.logTime,
    })
  t.match(await renew(late), { exit: 15 })
  t.match(await renew(early, advised(await renew(early))), { exit: 15 })
  await approve()
  t.equal(states(), 'ACTIVE ACTIVE ACTIVE ACTIVE')
  t.match([await gate(early), await gate(late)], [{ exit: 19 }, { exit: 0 }])
})

await inNewCluster('approvals count even if their changes cannot be read', async (t) => {
  for (const one of [early, late]) {
    await gate(one)
    await approve()
  }
  const listChanges: typeof client.listChanges = async (query) => ({
    ...(await client.listChanges(query)),
    value: [],
  })
  const job = (one: Job, more = ''): Promise<Ran> =>
    gate(one, `${prod} ${more}`, { through: { ...client, listChanges } })
  const stopped = await job(early)
  t.match([stopped, await job(late)], [{ exit: 19 }, { exit: 0 }])
  t.match(await job(early, advised(stopped)), { exit: 0 })
})

const fileNamed =
  (nameOf: (commit: string) => string) =>
  async (commit: string): Promise<string> => {
    await writeFile(inRoot(nameOf(commit)), `built from ${commit}`)
    return inRoot(nameOf(commit))
  }
const fileOfCommit = fileNamed((commit) => `cart-${commit.slice(0, 8)}.tgz`)
const unnamed = {
  'file with the same name': fileNamed(() => 'cart.tgz'),
  'file with its commit in the name': fileOfCommit,
  'bare digest': (commit: string) => Promise.resolve(imageOf(commit).replace(/.*@/, '')),
}
for (const [kind, build] of Object.entries(unnamed)) {
  await inNewCluster(`an older ${kind} does not pass without --name`, async (t) => {
    const job = (one: Job, more = ''): Promise<Ran> => gate(one, `${prod} ${more}`, { build })
    for (const one of [late, early]) await job(one)
    await approve()
    const stopped = await job(early)
    t.match([stopped, await job(late)], [{ exit: 19 }, { exit: 0 }])
    t.match(await job(early, advised(stopped)), { exit: 0 })
  })
}

await inNewCluster('files with like names all pass once they are named', async (t) => {
  const job = (one: Job, more = ''): Promise<Ran> =>
    gate(one, `${prod} ${more}`, { build: fileOfCommit })
  for (const one of [early, late]) await job(one)
  await approve()
  const [, name] = /--name "(.*?)"/.exec((await job(early)).stderr) ?? []
  t.match(await job(early, `--name ${name}`), { exit: 0 })
})

await inNewCluster('a rebuild of a replaced commit is older, whatever its tag', async (t) => {
  const tagged = (job: Job, tag: string): Promise<Ran> =>
    gate(job, prod, { build: (commit) => Promise.resolve(imageOf(commit, tag)) })
  await tagged(early, '1.0.1')
  await tagged(far, '1.0.2')
  t.match(await tagged(early, '1.0.3'), { exit: 19 })
  t.equal(states(), 'WITHDRAWN OPEN')
})

await inNewCluster('an older job that proposes at the same moment gives way', async (t) => {
  const propose: typeof client.propose = async (message) => {
    await gate(late)
    return client.propose(message)
  }
  t.match(await gate(early, prod, { through: { ...client, propose } }), { exit: 19 })
  t.equal(states(), 'OPEN WITHDRAWN')
})

await inNewCluster('without commits, only version numbers are evidence', async (t) => {
  const exits: number[] = []
  for (const tag of ['3.1.2', '3.1.1', '3.1.3', '3.0.9', '41', '42'])
    exits.push((await as('ci', `${gateWords} ${imageOf('', tag)} ${prod}`)).exit)
  t.same(exits, [15, 19, 15, 15, 15, 15])
  t.equal(states(), 'WITHDRAWN OPEN OPEN OPEN OPEN')
})

await inNewCluster('going back takes --again, and then holds against the newer job', async (t) => {
  await gate(late, both)
  await approve()
  await stand()
  await gate(shallow, both)
  const old = { ...early, clone: far.clone }
  t.match(await gate(old, `${both} ${advised(await gate(old, both))}`), { exit: 15 })
  t.equal(states(), 'ACTIVE ACTIVE WITHDRAWN WITHDRAWN OPEN OPEN')
  await approve()
  await stand()
  t.match([await gate(old, both), await gate(old)], [{ exit: 0 }, { exit: 0 }])
  t.match([await gate(late, both), await gate(far, both)], [{ exit: 19 }, { exit: 15 }])
})

await inNewCluster('asking again after a rejection does not displace a newer one', async (t) => {
  await gate(early)
  await as('bob', `reject ${id(0)} --reason no`)
  await gate(late)
  const refused = await gate(early, `${prod} --again ${id(0)} --reason mended`)
  t.match(refused, { exit: 19, stderr: `--again ${id(0)},${id(1)}` })
  t.equal(states(), 'REJECTED OPEN')
})

await inNewCluster('a newer version that was revoked stops nothing', async (t) => {
  await gate(late)
  await approve()
  await tick(client, directory, client.machine.logTime + 2 * 3_600_000)
  await as('alice', `deployments revoke ${imageOf(late.commit)} ${prod} --reason bad`)
  await approve(id(-1))
  t.match(await gate(early), { exit: 15 })
})

async function hotfix(): Promise<void> {
  await as('alice', `propose --like ${id(-1)} --emergency --reason down`)
  await as('bob', `approve ${id(-1)}`)
}

await inNewCluster('a hotfix from a branch stops the job that had its approvals', async (t) => {
  await gate(late, both)
  await approve()
  await gate(branch)
  await hotfix()
  await stand()
  t.match([await gate(late), await gate(branch)], [{ exit: 19, stderr: 'hotfix' }, { exit: 0 }])
})

for (const [kind, build] of Object.entries(kinds)) {
  await inNewCluster(`a slow older ${kind} does not follow a hotfix`, async (t) => {
    await gate(late, prod, { build })
    await hotfix()
    t.match(await gate(early, prod, { build }), { exit: 19 })
    t.match(await gate(far, prod, { build }), { exit: 15 })
  })
}

await inNewCluster('a pipeline does not replace the waiting builds of another', async (t) => {
  await gate(late, prod, { person: 'other' })
  t.match([await gate(early), await gate(far)], [{ exit: 15 }, { exit: 15 }])
  t.equal(states(), 'OPEN WITHDRAWN OPEN')
})

await inNewCluster('a tag that is a setting does not replace that of a later commit', async (t) => {
  const tag = ({ commit, clone }: Job): Promise<Ran> => {
    const set = `--set-string /staging/cart/TAG=sha-${commit.slice(0, 8)} --then /prod/`
    const how = { workingDirectory: inRoot(clone), environment }
    return as('ci', `propose ${set} --title cart --model none`, how)
  }
  await tag(late)
  t.match(await tag(early), { exit: 19, stderr: 'a later commit' })
  t.match([await tag(late), await tag(far)], [{ exit: 0 }, { exit: 0 }])
  t.match(await tag({ ...shallow, clone: far.clone }), { exit: 19 })
  t.equal(states(), 'WITHDRAWN WITHDRAWN OPEN OPEN')
})

await inNewCluster(
  'a word in a tag hides no newer commit, and variants of one commit pass',
  async (t) => {
    const job = (one: Job, tag: string, more = ''): Promise<Ran> =>
      gate(one, `${prod} ${more}`, { build: (commit) => Promise.resolve(imageOf(commit, tag)) })
    for (const [one, tag] of [
      [early, '1.0.1'],
      [late, '1.0.2-amd64'],
      [late, '1.0.2-arm64'],
    ] as const) {
      await job(one, tag)
      await approve()
    }
    const old = await job(early, '1.0.1')
    t.match(old, { exit: 19, stderr: 'A newer version is approved already' })
    for (const tag of ['1.0.2-amd64', '1.0.2-arm64']) t.match(await job(late, tag), { exit: 0 })
    const name = /--name "(.*?)"/.exec(old.stderr)?.[1] ?? ''
    t.match(await job(early, '1.0.1', `--name ${name}`), { exit: 0 }, 'as another thing')
  },
)
