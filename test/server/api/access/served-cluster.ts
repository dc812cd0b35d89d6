/** A real node in this process, with the command line and an edge, for the tests that look for leaks. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { pino } from 'pino'
import t from 'tap'
import { loopbackHosts } from '../../../../cluster/testing/harness/loopback.js'
import { decodeBundle, partsInLeaf } from '../../../../src/core/audit/index.js'
import {
  composeAction,
  composeComment,
  composeDecision,
  composePropose,
  composeReadToken,
  composeStage,
  connect,
  sign,
  type SignedMessage,
} from '../../../../src/client/api/index.js'
import { loadNodeConfig } from '../../../../src/server/node/config/index.js'
import { composeNode } from '../../../../src/server/start/compose.js'
import { readKeyFile } from '../../../../src/core/signing/key-file.js'
import { run, type Ran } from '../../../cli/terminal.js'
import { noteWhatIsServed, type Place } from './every-route.js'
import { lowerLevel } from '../../../support/older-cluster.js'

export function serveCluster(workingDirectory: string, ...initOptions: readonly string[]) {
  return serveClusterWith({}, workingDirectory, ...initOptions)
}

/** Serves an example cluster that an earlier release would have founded. */
export function serveClusterAt(featureLevel: number, workingDirectory: string) {
  return serveClusterWith({ featureLevel }, workingDirectory)
}

/** `environment` configures the node. */
export async function serveClusterWith(
  {
    environment = {},
    featureLevel,
  }: { environment?: Readonly<Record<string, string>>; featureLevel?: number },
  workingDirectory: string,
  ...initOptions: readonly string[]
) {
  const inCluster = (...names: readonly string[]): string =>
    path.join(workingDirectory, '.countersign', ...names)
  const tried = (...words: readonly string[]): Promise<Ran> =>
    run([...words, '--json', '--yes', '--timeout=2m'], { workingDirectory })

  async function countersign(...words: readonly string[]): Promise<Ran['json']['result']> {
    const ran = await tried(...words)
    if (ran.exit !== 0) throw new Error(`${words.join(' ')}: ${ran.stdout}`)
    return ran.json.result
  }

  noteWhatIsServed()
  const [host = ''] = loopbackHosts(1)
  await countersign('init', '--example', ...initOptions, `--node=node-1=${host}`)
  if (featureLevel !== undefined) await lowerLevel(inCluster(), featureLevel)
  const config = await loadNodeConfig({
    file: inCluster('nodes', 'node-1', 'node.json'),
    environment,
  })
  const node = await composeNode({
    config,
    log: pino({ level: 'silent' }),
    logLinesLost: () => 0,
    failed: (thrown) => t.error(thrown),
    stop: new AbortController().signal,
  })
  t.teardown(() => node.stop())
  const ca = await readFile(inCluster('ca.pem'))
  const { clusterId } = JSON.parse(await readFile(inCluster('cluster.json'), 'utf8')) as {
    readonly clusterId: string
  }
  const genesis = await readFile(inCluster('genesis.json'))
  const readerOf = async (person: string, folder = '.countersign') => ({
    clusterId,
    person,
    signer: await readKeyFile(
      path.join(workingDirectory, folder, 'people', `${person}.key.pem`),
      {},
    ),
  })
  const alice = await readerOf('alice')
  const agent = await readerOf('agent')
  const client = connect({
    addresses: [node.clientAddress],
    ca,
    readAs: alice,
    deadlineMs: 120_000,
  })
  t.teardown(() => client.close())

  const changeIds: string[] = []
  /** The changes of the last command. */
  let proposed: readonly string[] = []

  async function propose(...words: readonly string[]): Promise<string> {
    const result = await countersign(...words, '--as=alice')
    proposed = ((result['changes'] ?? [result]) as { changeId?: string }[]).map(
      (one) => /"changeId":"(\w+)"/.exec(JSON.stringify(one))?.[1] ?? '',
    )
    changeIds.push(...proposed)
    const changeId = proposed.at(-1) ?? ''
    // This one gets no report, because that would quote the layout which it replaces.
    if (words.includes('--title=Tidy')) return changeId
    while ((await client.getChange(changeId)).value.reports.length === 0) await delay(20)
    return changeId
  }

  async function carry(...words: readonly string[]): Promise<string> {
    const changeId = await propose(...words)
    for (const id of proposed)
      for (const who of ['bob', 'carol']) await countersign('approve', id, `--as=${who}`)
    return changeId
  }

  async function startEdge(name: string, ...options: readonly string[]): Promise<Place> {
    const stopEdge = new AbortController()
    let edgeOutput = ''
    const edgeRun = run(
      [
        'edge',
        `--data=${name}`,
        ...options,
        `--http=${host}:0`,
        `--grpc=${host}:0`,
        `--certificate=${config.tls.certificateFile}`,
        `--certificate-key=${config.tls.keyFile}`,
        '--json',
      ],
      {
        workingDirectory,
        interrupt: stopEdge.signal,
        reader: (text) => (edgeOutput += text),
      },
    )
    t.teardown(async () => {
      stopEdge.abort()
      await edgeRun
    })
    while (!/"ready"(,|:true)|"ok":false/.test(edgeOutput)) await delay(20)
    const { result: edge } = JSON.parse(edgeOutput.split('\n')[0] ?? '') as {
      readonly result: { readonly url: string; readonly grpc: string }
    }

    return edge
  }

  /** Returns one message of each kind by the agent. The proposal deletes this path. */
  async function messagesAbout(open: string, deleted: string): Promise<readonly SignedMessage[]> {
    const signatory = { clusterId, person: 'agent', keyId: agent.signer.keyId }
    const about = { ...signatory, change: (await client.getChange(open, { asker: 'agent' })).value }
    const { modRevision } = (await client.get(deleted)).value
    return [
      composePropose({
        ...signatory,
        title: 'Sort',
        base: [{ path: deleted, modRevision }],
        ops: [{ action: 'delete', path: deleted }],
      }),
      composeDecision({ ...about, decision: 'approve' }),
      composeComment({ ...about, comment: 'Why?' }),
      composeStage({ ...about, action: 'pause' }),
      ...(['withdraw', 'activate', 'rollback'] as const).map((action) =>
        composeAction({ ...about, action }),
      ),
    ].map((composed) => sign<{ readonly keyId: string }>(composed, agent.signer))
  }

  async function readLog(reader = alice) {
    const size = Number(
      (await (await fetch(`${node.statusUrl}/tlog/checkpoint`)).text()).split('\n')[1],
    )
    const bundlePath = size < 256 ? `tile/entries/000.p/${size}` : 'tile/entries/000'
    const bundle = await fetch(`${node.statusUrl}/tlog/${bundlePath}`, {
      headers: { authorization: `Bearer ${composeReadToken(reader)}` },
    })
    const leaves = decodeBundle(new Uint8Array(await bundle.arrayBuffer()), Math.min(size, 256))
    const parts = leaves.kind === 'ok' ? leaves.value.flatMap(partsInLeaf) : []
    const logPaths = [
      bundlePath,
      'snapshot/latest',
      'nodes',
      ...parts.map((digest) => `parts/${digest}`),
    ]
    return { bundlePath, bundle, logPaths }
  }

  const place: Place = { url: node.statusUrl, grpc: node.clientAddress }
  return {
    place,
    ca,
    genesis,
    client,
    changeIds,
    readerOf,
    tried,
    countersign,
    propose,
    carry,
    startEdge,
    messagesAbout,
    readLog,
  }
}
