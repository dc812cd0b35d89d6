// @slow
/** `--then`, replaced proposals and `approve --all`, under the rules of `init --pipelines --low-risk /staging/`. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { parseDocument } from 'yaml'
import { encodeDetached, payloadType, signBody } from '../../../src/core/signing/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { loneMachine, tick, type LoneMachine } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

const workingDirectory = t.testdir()
const inFolder = (name: string): string => path.join(workingDirectory, name)
const directory = inFolder('.countersign')
const offline = (line: string): Promise<Ran> => run(line.split(' '), { workingDirectory })
const humans = ['alice', 'bob', 'carol', 'dave']
for (const id of humans) await offline(`key new ${id}`)
await offline('key new ci --uses propose')
const founders = humans.map((id) => `--person ${id}.key-request.json`).join(' ')
await offline(`init ${founders} --pipelines --low-risk /staging/ --draft founding.yaml`)
const draft = parseDocument(await readFile(inFolder('founding.yaml'), 'utf8'))
const scope = ['/deployments/**', '/prod/**', '/staging/**']
draft.addIn(['people'], { id: 'ci', kind: 'agent', sponsor: 'alice', scope })
draft.addIn(['keys'], { person: 'ci', publicKeyFile: 'ci.key-request.json' })
await writeFile(inFolder('founding.yaml'), draft.toString())
await offline('init --genesis-file founding.yaml')

let client: LoneMachine

/** Each test has a cluster of its own. A hook of the root would reach the other files of this process. */
async function inNewCluster(name: string, body: (t: Test) => Promise<void>): Promise<void> {
  client = await loneMachine(directory)
  await tick(client, directory)
  await t.test(name, body)
}

type How = Partial<TerminalOptions>
const typed = (person: string, line: string, how: How = {}): Promise<Ran> =>
  run([...line.trim().split(/ +/), '--as', person, '--key', `${person}.key.pem`], {
    workingDirectory,
    client,
    ...how,
  })
const as = (person: string, line: string, how?: How): Promise<Ran> =>
  typed(person, `${line} --json --yes`, how)
const imageOf = (name: string): string =>
  `registry.example/${name}@sha256:${createHash('sha256').update(name).digest('hex')}`
const gate = (line: string): Promise<Ran> =>
  as('ci', `gate --trust-one-node --wait 0 ${line}`, { environment: env })
const targets = '--for staging/shop --then prod/shop'
const both = (name: string, more = ''): Promise<Ran> => gate(`${imageOf(name)} ${targets} ${more}`)
const prod = (name: string, more = ''): Promise<Ran> =>
  gate(`${imageOf(name)} --for prod/shop ${more}`)
const tag = (value: string, how?: How): Promise<Ran> =>
  as(
    'ci',
    `propose --set /staging/shop/TAG=${value} --then /prod/ --title ${value} --model none`,
    how,
  )

/** All changes, the oldest first. */
const rows = () => client.machine.reads.changes({ limit: 100 }).toReversed()
const states = (): string =>
  rows()
    .map(({ state }) => state)
    .join(' ')
const id = (at: number): string => rows().at(at)?.changeId ?? ''

async function review(what = '--all'): Promise<void> {
  for (const person of ['bob', 'carol']) await as(person, `approve ${what}`)
}

async function stand(): Promise<void> {
  await tick(client, directory)
  await tick(client, directory, client.machine.logTime + 15 * 60_000)
}

const env = { PATH: process.env['PATH'] ?? '' }
const git = (line: string): string =>
  execFileSync('git', `-c user.name=a -c user.email=a@example.com ${line}`.split(' '), {
    cwd: workingDirectory,
    env,
  }).toString()

function commits(...subjects: string[]): string[] {
  git('init -q')
  return subjects.map((subject) => {
    git(`commit -q --allow-empty -m ${subject}`)
    return git('rev-parse HEAD').trim()
  })
}

async function manifest(file: string, ...names: string[]): Promise<string> {
  const containers = names.map((name, at) => ({ name: `c${at}`, image: imageOf(name) }))
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'shop' }, spec: { containers } }
  await writeFile(inFolder(file), JSON.stringify(pod))
  return `${file} --manifest`
}

await inNewCluster(
  'each person approves once, by either id, and production follows staging',
  async (t) => {
    t.match(await Promise.all([both('shop:1.1'), both('shop:1.1')]), [{ exit: 15 }, { exit: 15 }])
    const { stdout } = await typed('bob', 'inbox')
    t.match(stdout.trim().split('\n'), { length: 2, 1: /to staging\/shop, then prod\/shop/ })
    await as('bob', `approve ${id(0)}`)
    await as('carol', `approve ${id(1)}`)
    t.match([await both('shop:1.1'), await prod('shop:1.1')], [{ exit: 0 }, { exit: 15 }])
    t.equal(states(), 'ACTIVE APPROVED')
    await stand()
    t.match([await both('shop:1.1'), await prod('shop:1.1')], [{ exit: 0 }, { exit: 0 }])
  },
)

await inNewCluster('a fingerprint covers only its own change', async (t) => {
  await both('shop:1.1')
  await as('bob', `approve ${id(0)} --fingerprint ${rows()[0]?.contentDigest ?? ''}`)
  t.same(
    rows().map(({ approvals }) => approvals),
    [1, 0],
  )
})

await inNewCluster('one rejection closes both, and one --again asks for both', async (t) => {
  await both('shop:1.1')
  await as('bob', `reject ${id(1)} --reason no`)
  t.match([await both('shop:1.1'), await prod('shop:1.1')], [{ exit: 12 }, { exit: 12 }])
  await both('shop:1.1', `--again ${id(0)} --reason mended`)
  t.match(
    (await typed('bob', 'approve --all --yes')).stderr,
    /Left out: .*rejected or revoked before/,
  )
  t.equal(states(), 'REJECTED REJECTED OPEN OPEN')
})

await inNewCluster(
  'after a rollback in staging, the second gate fails however often it runs',
  async (t) => {
    await both('shop:1.1')
    await review()
    await as('bob', `rollback ${id(0)}`)
    await stand()
    t.match([await prod('shop:1.1'), await prod('shop:1.1')], [{ exit: 16 }, { exit: 16 }])
    await both('shop:1.1', `--again ${id(0)} --reason mended`)
    t.equal(states(), 'ROLLED_BACK WITHDRAWN OPEN OPEN')
  },
)

await inNewCluster(
  'a newer version replaces the one that waits, and an old job only on purpose',
  async (t) => {
    await both('shop:1.1')
    await both('shop:1.2')
    const replaced = { exit: 19, json: { error: { message: /was replaced by the newer change/ } } }
    t.match([await both('shop:1.1'), await prod('shop:1.1')], [replaced, replaced])
    t.match(await both('shop:1.1.0'), { exit: 19 }, 'it has built another digest')
    t.equal(states(), 'WITHDRAWN WITHDRAWN OPEN OPEN')
    await both('shop:1.1', `--again ${id(0)} --reason back`)
    t.equal(states(), 'WITHDRAWN WITHDRAWN WITHDRAWN WITHDRAWN OPEN OPEN')
  },
)

await inNewCluster(
  'other products, variants and artifacts of the same commit wait side by side',
  async (t) => {
    for (const name of ['shop:1.1-arm64', 'shop:1.1-amd64', 'till:1.1-arm64', 'shop:1.2-arm64'])
      await prod(name)
    for (const name of ['db:15', 'db:16']) await prod(name, '--commit 1111111')
    await review()
    t.equal(states(), 'WITHDRAWN ACTIVE ACTIVE ACTIVE ACTIVE ACTIVE')
  },
)

const threeFiles = {
  'with numbers': ['V7__users.sql', 'V8__users.sql', 'V9__users.sql'],
  'with one name': ['up.sql', 'up.sql', 'up.sql'],
}
for (const [what, files] of Object.entries(threeFiles)) {
  await inNewCluster(`files ${what} wait side by side, and are all reviewed`, async (t) => {
    for (const [at, file] of files.entries()) {
      await writeFile(inFolder(file), `step ${at}`)
      const where = at === 0 ? '--for staging/shop' : targets
      t.match(await gate(`${file} ${where} --commit 111111${at}`), { exit: 15 })
    }
    await review()
    await stand()
    t.equal(states(), 'ACTIVE ACTIVE ACTIVE ACTIVE ACTIVE')
  })
}

await inNewCluster('a file replaces one to which the caller gave the same name', async (t) => {
  for (const [at, name] of ['shop:1.1', 'shop:1.2', 'step-1', 'step-2'].entries()) {
    await writeFile(inFolder(`build-${at}.tar`), `build ${at}`)
    await gate(`build-${at}.tar --for prod/shop --name ${name}`)
  }
  t.equal(states(), 'WITHDRAWN OPEN OPEN OPEN')
})

await inNewCluster('neither another image nor a lower version replaces one', async (t) => {
  for (const name of ['shard-1', 'shard-2'])
    await gate(`${imageOf(name).replace('registry.example/', '')} --for prod/shop`)
  for (const name of ['shop:1.9.0', 'shop:1.10.0', 'shop:1.9.1']) await prod(name)
  await review()
  t.equal(states(), 'ACTIVE ACTIVE WITHDRAWN ACTIVE ACTIVE')
})

await inNewCluster(
  'an approved digest goes on, but its job fails if a newer one has overtaken it',
  async (t) => {
    await both('shop:1.1')
    await review()
    await prod('shop:1.2')
    await review()
    await stand()
    t.equal(states(), 'ACTIVE ACTIVE ACTIVE')
    t.match(await prod('shop:1.1'), { exit: 19 })
    t.match(await prod('shop:1.1', `--again ${id(2)} --reason back`), { exit: 0 })
  },
)

await inNewCluster(
  'releases differ by namespace, and the next one follows an approved one',
  async (t) => {
    const options = `${targets} --namespace test --then-namespace live`
    const [zero, one, two] = await Promise.all(
      commits('Zero', 'One', 'Two').map(
        async (commit, n) =>
          `${await manifest(`${n}.json`, `shop:${n}`, 'proxy:1')} --commit ${commit}`,
      ),
    )
    t.match(await gate(`${one} ${options} --then-manifest 2.json`), {
      json: { error: { message: /runs .*shop:2/ } },
    })
    for (const file of [zero, one]) await gate(`${file} ${options}`)
    await review()
    await gate(`${two} ${options}`)
    await stand()
    t.match(await gate(`${one} --for prod/shop --namespace live`), { exit: 0 })
    await gate(`${two} ${options}`)
    await review()
    await stand()
    t.equal(states(), 'WITHDRAWN WITHDRAWN ACTIVE ACTIVE ACTIVE STALE ACTIVE')
    t.match(await gate(`${zero} ${options}`), { exit: 19 })
  },
)

await inNewCluster(
  'a tag that is a setting goes the same way, and needs two humans in staging too',
  async (t) => {
    for (const value of ['v1', 'v2', 'v2'])
      t.match(await tag(value), { exit: 0, json: { result: { changes: { length: 2 } } } })
    t.match(await tag('v1'), { exit: 19 })
    await as('bob', 'approve --all')
    t.equal(states(), 'WITHDRAWN WITHDRAWN OPEN OPEN')
    await as('carol', 'approve --all')
    t.match(await tag('v2'), { exit: 0 })
    await stand()
    t.match(await tag('v1'), { exit: 19 })
    t.equal(states(), 'WITHDRAWN WITHDRAWN ACTIVE ACTIVE')
    t.match(await client.get('/prod/shop/TAG'), { value: { content: { value: 'v2' } } })
  },
)

await inNewCluster(
  'a form lets staging through with one human, until it is suspended',
  async (t) => {
    await as('alice', 'allow shop --by ci --form /deployments/staging/shop=registry.example/shop')
    t.match((await as('bob', 'approve --all')).json, {
      result: { changes: { length: 0 }, leftOut: [{ why: /\/sys\// }] },
    })
    await review(id(0))
    await both('shop:1.1')
    await as('bob', `approve ${id(1)}`)
    t.equal(states(), 'ACTIVE ACTIVE OPEN')
    await as('carol', `approve ${id(1)}`)
    await both('shop:1.2')
    await as('dave', 'allow shop --suspend --reason doubt')
    await both('shop:1.2')
    await as('bob', 'approve --all')
    t.equal(states(), 'ACTIVE ACTIVE APPROVED OPEN OPEN')
    await as('carol', 'approve --all')
    t.equal(states(), 'ACTIVE ACTIVE APPROVED ACTIVE APPROVED')
  },
)

await inNewCluster(
  '--all shows the commits, asks once, and signs nothing that came meanwhile',
  async (t) => {
    const [first, skipped, last] = commits('Begin', 'Round', 'Retry')
    const built = (name: string, commit = ''): Promise<Ran> =>
      gate(`${imageOf(name)} --for prod/shop --commit ${commit}`)
    await built('shop:1.1', first)
    await review()
    await built('shop:1.3', last)
    t.match(await built('shop:1.2', skipped), { exit: 19 }, 'a slow job of an earlier commit')
    await prod('till:1.1')
    const answer = (): Promise<string> => prod('till:1.2').then(() => 'y')
    const ran = await typed('bob', 'approve --all', { answers: [answer] })
    t.match(ran, {
      exit: 0,
      stderr: /Commits since[^]*Retry[^]*Round[^]*till:1.*replaced meanwhile/,
    })
    t.same(
      rows()
        .slice(1)
        .map(({ approvals }) => approvals),
      [1, 0, 0],
    )

    git('tag v1.5')
    await tag(`sha-${first?.slice(0, 7) ?? ''}`)
    await review()
    await stand()
    await tag('shop:1.5', { environment: env })
    t.match((await typed('bob', `show ${id(-1)}`)).stdout, /Commits since[^]*Retry[^]*Round/)
  },
)

await inNewCluster(
  '--all leaves out emergencies, rejected changes and the older of two values',
  async (t) => {
    for (const set of ['a=1', 'a=2', 'b=1 --emergency', 'c=1'])
      await as('alice', `propose --reason why --set /prod/${set}`)
    await as('dave', `reject ${id(3)} --reason no`)
    await review()
    t.equal(states(), 'STALE ACTIVE OPEN OPEN')
  },
)

await inNewCluster('high risk in production keeps both changes out of --all', async (t) => {
  await both('shop:1.1')
  const signer = await readKeyFile(path.join(directory, 'nodes/node-1/analyser.key.pem'))
  const { clusterId, appliedIndex: basedOn } = client.machine.status()
  const { changeId, revision, contentDigest } = (await client.getChange(id(1))).value
  const part = encodeDetached({ tier: 'high' }, '11'.repeat(16))
  const head = {
    v: 1,
    clusterId,
    person: 'analyser',
    keyId: signer.keyId,
    notAfter: await client.notAfter(),
  }
  const body = {
    ...head,
    changeId,
    revision,
    contentDigest,
    basedOn,
    tier: 'high',
    reportDigest: part.digest,
  }
  await client.attachRisk({
    envelope: signBody(payloadType('risk'), body, signer),
    detached: [part.bytes],
  })
  await review()
  t.equal(states(), 'OPEN OPEN')
  await review(id(0))
  t.equal(states(), 'ACTIVE APPROVED')
})

await inNewCluster('mistaken options propose nothing', async (t) => {
  for (const line of [
    `gate ${imageOf('shop:1.1')} --for prod/shop --then prod/shop`,
    `gate ${imageOf('shop:1.1')} ${targets} --then-namespace live`,
    `gate - --manifest ${targets}`,
    'propose --set /staging/a=1 --then prod',
    'propose --set /staging/a=1 --then /sys/',
    'propose --set /staging/a=1 --set /other/a=1 --then /prod/',
    'propose --delete /staging/a --then /prod/',
    'approve',
    'approve abcd --all',
  ]) {
    t.match((await as('alice', line)).json, { error: { code: 'USAGE' } }, line)
  }
  t.equal(states(), '')
})

/** The option that the error advises. */
const advised = ({ json }: Ran): string =>
  `${/--again [0-9a-f,]+/.exec(JSON.stringify(json))?.[0] ?? ''} --reason why`

for (const [where, deploy] of [
  ['both targets', both],
  ['production', prod],
] as const) {
  await inNewCluster(`an old job fails once a newer version has reached ${where}`, async (t) => {
    for (const job of [() => both('shop:1.1'), () => deploy('shop:1.2')]) {
      await job()
      await review()
      await stand()
    }
    const before = states()
    const old = await both('shop:1.1')
    t.equal(old.exit, 19)
    t.match(await both('shop:1.1', advised(old)), { exit: 0 })
    t.match(await prod('shop:1.1'), { exit: 19 })
    t.match(await prod('shop:1.1', advised(old)), { exit: 0 })
    t.match(await deploy('shop:1.2'), { exit: 0 })
    t.equal(states(), before, 'going back needs no new approval')
  })
}

for (const how of ['rollback', 'revocation']) {
  await inNewCluster(`after a ${how} in staging, the advice leads through staging`, async (t) => {
    await both('shop:1.1')
    await review()
    if (how === 'rollback') await as('bob', `rollback ${id(0)}`)
    else {
      await as('alice', `deployments revoke ${imageOf('shop:1.1')} --for staging/shop --reason bad`)
      await review(id(-1))
    }
    const refused = await prod('shop:1.1')
    t.match(JSON.stringify(refused.json), /its first gate, the one with --then/)
    t.match(await both('shop:1.1', advised(refused)), { exit: 15 })
    t.match(states(), /OPEN OPEN$/)
  })
}

await inNewCluster(
  'replicas that fail in staging lead the review, and keep it out of --all',
  async (t) => {
    await as('alice', 'propose --set /staging/shop/SIZE=900 --then /prod/ --title size')
    await as('bob', 'approve --all')
    const counts = { units: 1, reached: 1, applied: 0, failed: 1, isComplete: false }
    const value = [
      { ...counts, changeId: id(0), of: 'change', states: { died: 1 }, stragglers: [] },
    ]
    Object.assign(client, { adoption: () => Promise.resolve({ value, revision: 1 }) })
    t.match((await typed('carol', 'approve --all --yes')).stderr, /Left out: .*Replicas fail with/)
    const { stderr, asked } = await typed('carol', `approve ${id(1)}`, { answers: ['n'] })
    t.match(stderr, /^warning: Replicas fail with these values in \/staging\/shop\/: .*1 died/)
    t.match(asked.join(), /Replicas fail with .*Approve "size" anyway\?/)
    t.equal(states(), 'ACTIVE OPEN')
  },
)

/** Resolves once the job waits behind an older tag. */
function queued(value: string, how?: How): Promise<{ job: Promise<Ran> }> {
  return new Promise((resolve, reject) => {
    const listener = (text: string): void => {
      if (text.includes('goes first')) resolve({ job })
    }
    const job = tag(value, { ...how, listener })
    job.then(({ stdout }) => {
      reject(new Error(`The job has not waited: ${stdout}`))
    }, reject)
  })
}

await inNewCluster('an approved tag gets through, and the newest build follows it', async (t) => {
  await tag('v1')
  await review()
  const second = await queued('v2')
  const third = await queued('v3')
  t.match(await second.job, { exit: 19 })
  t.equal(states(), 'ACTIVE APPROVED WITHDRAWN WITHDRAWN OPEN OPEN')
  await stand()
  t.match(await client.get('/prod/shop/TAG'), { value: { content: { value: 'v1' } } })
  t.match((await third.job).json.result, { changes: { length: 2, 1: { changeId: id(6) } } })
  await review()
  await stand()
  t.match(await client.get('/prod/shop/TAG'), { value: { content: { value: 'v3' } } })
})

await inNewCluster('a queued tag that is approved early overtakes the older one', async (t) => {
  await tag('v1')
  await review()
  const { job } = await queued('v2')
  await review()
  t.match(await job, { exit: 0 })
  await stand()
  t.equal(states(), 'ACTIVE WITHDRAWN ACTIVE ACTIVE')
})

await inNewCluster('a queued job proposes nothing over an emergency', async (t) => {
  await tag('v1')
  await review()
  const { job } = await queued('v2')
  await as('alice', 'propose --set /prod/shop/TAG=fix --emergency --reason down')
  await as('bob', `approve ${id(-1)}`)
  t.match((await job).json, { error: { code: 'NOT_ACTIVE' } })
  t.equal(states(), 'ACTIVE STALE OPEN STALE ACTIVE')
})

await inNewCluster('a job that stops waiting fails, and its next run goes on', async (t) => {
  await tag('v1')
  await review()
  t.match(await tag('v2 --wait 0'), { exit: 15 })
  const stop = new AbortController()
  const { job } = await queued('v2', { interrupt: stop.signal })
  stop.abort()
  t.match((await job).json, { error: { message: /Run this command again/ } })
  await stand()
  t.match(await tag('v2'), { exit: 0 })
  t.equal(states(), 'ACTIVE ACTIVE OPEN STALE OPEN')
})

await inNewCluster('an approved tag gives way once staging has undone it', async (t) => {
  await tag('v1')
  await review()
  await as('bob', `rollback ${id(0)}`)
  await tag('v2')
  t.equal(states(), 'ROLLED_BACK WITHDRAWN OPEN OPEN')
})

await inNewCluster(
  'a tag is rated without those it replaces, and a refused one replaces none',
  async (t) => {
    await tag('v1')
    const unknown = `--depends-on ${'0'.repeat(32)}`
    const line = `propose --set /staging/shop/TAG=v2 --then /prod/ --title v2 --model none ${unknown}`
    t.match((await as('ci', line)).json, { error: { code: 'UNKNOWN_CHANGE' } })
    t.equal(states(), 'OPEN OPEN')
    const seen: string[] = []
    const propose = client.propose.bind(client)
    Object.assign(client, {
      propose: (...given: Parameters<typeof propose>) => {
        seen.push(states())
        return propose(...given)
      },
    })
    await tag('v2')
    t.same(seen, ['WITHDRAWN WITHDRAWN', 'WITHDRAWN WITHDRAWN OPEN'])
  },
)

await inNewCluster('an emergency that awaits ratification is not called done', async (t) => {
  for (const set of ['a=1 --emergency', 'b=1'])
    await as('alice', `propose --reason why --set /prod/${set}`)
  await as('bob', `approve ${id(0)}`)
  t.match(await typed('carol', `approve ${id(0)} ${id(1)} --yes`), { exit: 4 })
})

await inNewCluster('the review promises no health check where time alone counts', async (t) => {
  await both('timed')
  const deployment = (await typed('bob', `show ${id(-1)}`)).stdout
  t.match(deployment.replace(/\s+/g, ' '), 'only a timer')
  await tag('timed')
  t.notMatch(deployment + (await typed('bob', `show ${id(-1)}`)).stdout, /been\s+healthy/)
})
