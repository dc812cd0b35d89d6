// @slow
/** Three real replicas of `exec --trial` share the trials of one service with a restricted scope. */
import { mkdirSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { startServer } from '../../../cluster/testing/harness/server-process.js'
import { invite } from '../../../cluster/testing/outages/debian/operators.js'
import { connect } from '../../../src/client/api/index.js'
import { readParents, readProc } from '../../../src/daemons/exec/processes.js'
import { skipWithoutBubblewrap as skip } from '../../support/bubblewrap.js'
import { startProgram, type StartedProgram } from '../../support/started-program.js'

/** With `hang`, the program never gets healthy, so its trial lasts for as long as a test needs. */
const program = [
  '--health=test $MODE != hang -a $MODE != bad',
  '--start-timeout=5m',
  '--',
  'sh',
  '-c',
  'test $MODE != bad || exit 3; echo "live with $COLOUR"; exec sleep 900',
]

function descendantsOf(root: number | undefined, parents = readParents()): readonly number[] {
  return [...parents].flatMap(([pid, parent]) =>
    parent === root ? [pid, ...descendantsOf(pid, parents)] : [],
  )
}

const workerOf = ({ child }: StartedProgram, changeId: string): number | undefined =>
  descendantsOf(child.pid).find((pid) => readProc(`${pid}/cmdline`).includes(changeId))

const startsOf = (replica: StartedProgram): number => replica.output().split('live with').length - 1

/** Ends a replica with all that it has started, as the end of its container would. */
function kill({ child }: StartedProgram): void {
  if (child.exitCode !== null || child.signalCode !== null) return
  const started = descendantsOf(child.pid)
  child.kill('SIGKILL')
  for (const pid of started) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // The process has ended with its parent.
    }
  }
}

await t.test('three units share the trials of their service', { skip }, async (suite) => {
  const stage = await ProcessCluster.open()
  suite.teardown(() => stage.close())
  const { directory, cluster } = stage
  const { nodes, ca, clusterId } = cluster.file
  const beside = (name: string): string => path.join(directory, '..', name)
  await stage.carry('Values', { '/prod/shop/MODE': 'good', '/prod/shop/COLOUR': 'red' })
  await invite(stage, 'shop', '/prod/shop/', beside('joined'))
  mkdirSync(beside('work'))

  const readAs = { clusterId, person: 'alice', signer: await stage.signerOf('alice') }
  const clients = nodes.map(({ client }) => connect({ addresses: [client], ca, readAs }))
  suite.teardown(() => {
    for (const client of clients) client.close()
  })
  const untilAllSay = (changeId: string, expected: string) =>
    stage.until(
      `the trial to be ${expected}`,
      () =>
        Promise.all(
          clients.map((one) => one.getChange(changeId, { local: true }).catch(() => null)),
        ),
      (reads) =>
        reads.every((read) =>
          read?.value.trials?.some(({ state, runner }) =>
            `${state} ${runner ?? ''}`.includes(expected),
          ),
        ),
    )

  async function run(...words: readonly string[]): Promise<string> {
    const outcome = await stage.countersign(...words)
    if (!outcome.ok) throw new Error(outcome.error.message)
    return String(outcome.result['changeId'])
  }
  const propose = (mode: string): Promise<string> =>
    run('propose', `--set=/prod/shop/MODE=${mode}`, '--title=Mode', '--as=alice')
  const withdraw = (changeId: string): Promise<string> => run('withdraw', changeId, '--as=alice')

  async function startReplica(name: string, ...more: readonly string[]): Promise<StartedProgram> {
    const own = [
      `--dir=${beside('joined')}`,
      `--unit=${name}`,
      `--cache=${beside(name)}`,
      '--timeout=2m',
    ]
    const replica = startProgram(suite, ['exec', '--trial', ...own, ...more, ...program], {
      cwd: beside('work'),
    })
    suite.teardown(() => kill(replica))
    await replica.printed('live with')
    return replica
  }

  await suite.test(
    'a unit that reads from an edge tries changes, and the page hears of it',
    async (t) => {
      const { client: address = '', status = '' } = nodes[1] ?? {}
      const certificate = path.join(directory, 'nodes', 'node-2', 'certificate')
      const edge = await startServer<{ readonly grpc: string }>([
        'edge',
        `--dir=${directory}`,
        '--http=127.0.0.1:0',
        `--grpc=${address.replace(/\d+$/, '0')}`,
        `--certificate=${certificate}.pem`,
        `--certificate-key=${certificate}.key.pem`,
      ])
      t.teardown(() => edge.kill('SIGKILL'))
      const changeId = await propose('fine')
      const { body } = await fetch(`http://${status}/events`)
      const replica = await startReplica('behind-edge', `--address=${edge.grpc}`)
      let events = ''
      for await (const part of body?.pipeThrough(new TextDecoderStream()) ?? []) {
        events += part
        if (/"service":"shop","state":"passed"/.test(events)) break
      }
      t.match(events, '"state":"passed"')
      const bad = await propose('bad')
      await untilAllSay(bad, 'failed ready')
      for (const node of nodes) {
        t.match(
          await (await fetch(`http://${node.status}/changes/${bad}`)).text(),
          '"runner":"ready"',
        )
      }
      for (const id of [changeId, bad]) await withdraw(id)
      replica.child.kill('SIGTERM')
      await replica.ended
    },
  )

  const people = ['alice', 'bob', 'carol']
  await stage.carry('Restrict', {
    '/sys/readers/shop': { paths: ['/prod/shop/**'], people, groups: [] },
  })
  const replicas = await Promise.all(['a', 'b', 'c'].map((name) => startReplica(name)))
  const signersOf = (changeId: string): readonly StartedProgram[] =>
    replicas.filter((replica) => replica.output().includes(`trial of ${changeId.slice(0, 8)}`))

  /** Waits until a replica has started the program in a sandbox. */
  async function running(
    changeId: string,
  ): Promise<{ readonly unit: StartedProgram; readonly worker: number }> {
    const find = () =>
      replicas.flatMap((unit) => {
        const worker = workerOf(unit, changeId)
        const hasProgram = descendantsOf(worker).some(
          (pid) => readProc(`${pid}/comm`) === 'sleep\n',
        )
        return worker !== undefined && hasProgram ? [{ unit, worker }] : []
      })
    const [found, other] = await stage.until(
      'a trial',
      async () => find(),
      ({ length }) => length > 0,
    )
    if (found === undefined || other !== undefined) throw new Error('Two units try one change.')
    return found
  }
  const untilGone = (pids: readonly number[]) =>
    stage.until(
      'the trial to end',
      async () => readParents(),
      (alive) => !pids.some((pid) => alive.has(pid)),
    )

  await suite.test('one unit tries each proposal, also after a change of leader', async (t) => {
    const bad = await propose('bad')
    await untilAllSay(bad, 'failed ready')
    const leader = await stage.leader()
    await run('transfer', `--to=${nodes.find(({ id }) => id !== leader)?.id ?? ''}`)
    const fine = await propose('fine')
    await untilAllSay(fine, 'passed')
    await stage.until(
      'its note',
      async () => signersOf(fine),
      ({ length }) => length > 0,
    )
    for (const changeId of [bad, fine]) await withdraw(changeId)
    t.same([signersOf(bad).length, signersOf(fine).length], [1, 1])
    t.same(replicas.map(startsOf), [1, 1, 1], 'no live program has restarted')
    await t.rejects(stage.client.leaseTrials({ program: 'exec', reads: ['/'] }), {
      code: 'TOKEN_NEEDED',
    })
    await t.rejects(async () => clients[0]?.leaseTrials({ program: 'exec', reads: ['/'] }), {
      code: 'NOT_A_CHECKER',
    })
    await t.rejects(async () => clients[0]?.leaseTrials({ program: '', reads: ['/'] }), {
      code: 'INPUT_INVALID',
    })
  })

  await suite.test(
    'a trial outlasts a restart, and passes on when its unit ends or dies',
    async (t) => {
      const changeId = await propose('hang')
      const first = await running(changeId)
      const colour = await run(
        'propose',
        '--set=/prod/shop/COLOUR=blue',
        '--title=Blue',
        '--as=alice',
      )
      for (const who of ['bob', 'carol']) await run('approve', colour, `--as=${who}`)
      for (const replica of replicas) await replica.printed('live with blue')
      t.equal(workerOf(first.unit, changeId), first.worker)

      const started = descendantsOf(first.unit.child.pid)
      first.unit.child.kill('SIGTERM')
      await first.unit.ended
      await untilGone(started)
      const second = await running(changeId)
      kill(second.unit)
      await second.unit.ended
      const third = await running(changeId)

      await run('revise', changeId, '--set=/prod/shop/MODE=mended', '--as=alice')
      await untilGone([third.worker])
      await untilAllSay(changeId, 'passed')
      t.same(replicas.map(startsOf), [2, 2, 2])
      for (const replica of replicas) t.notMatch(replica.output(), 'broke off')
    },
  )
})
