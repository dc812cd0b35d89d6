import { setTimeout as delay } from 'node:timers/promises'
import type { ClusterNode, StatusView } from '../../client/api/index.js'
import { askEveryNode } from '../nodes/ask-every-node.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import {
  askEveryMs,
  loadedWithinMs,
  nodeCertificateFiles,
  presentedCertificate,
  replaceKeepingOld,
  type NodeCertificates,
} from '../../tasks/provisioning/index.js'
import path from 'node:path'

interface CaDistribution {
  readonly nodes: readonly {
    readonly id: string
    readonly state: 'done' | 'behind' | 'no answer'
  }[]
  /** One line for each node that needs the operator's attention. */
  readonly lines: readonly string[]
}

export async function distributeCa(
  session: Session,
  trusted: string,
  /** Returns whether a node has loaded the new CAs, or null if the node cannot report that. */
  isDone: (answer: NodeCertificates) => boolean | null,
): Promise<CaDistribution> {
  const { directory } = session
  const file = path.join(directory, 'ca.pem')
  const nodes = await listedMembers(session)
  const places = await nodeCertificateFiles(directory)
  for (const { ca } of places.values()) {
    if (ca !== null) await replaceKeepingOld(ca, trusted)
  }
  // Write the cluster folder's ca.pem last: clients read it, and must not get the new CAs before the nodes.
  await replaceKeepingOld(file, trusted)
  session.output.progress('waiting for the nodes to load ca.pem ...')
  // Do not wait if all nodes are on other machines, where the operator has to copy the file first.
  const endAtMs = performance.now() + (places.size === 0 ? 0 : loadedWithinMs)
  for (;;) {
    const answers = await askNodes(session)
    const states = nodes.map(({ id }) => {
      const answer = answers.get(id)
      const state = answer === undefined ? 'no answer' : isDone(answer) === true ? 'done' : 'behind'
      return { id, state } as const
    })
    const open = nodes.filter((_, at) => states[at]?.state !== 'done')
    const shown = await Promise.all(
      open.map((node) => presentedCertificate(node, session.eachNodeMs, session.route.via)),
    )
    if (shown.every((one) => one === 'refused') || performance.now() > endAtMs) {
      return { nodes: states, lines: states.flatMap((one) => lineFor(one, file)) }
    }
    await delay(askEveryMs)
  }
}

function lineFor({ id, state }: CaDistribution['nodes'][number], file: string): readonly string[] {
  if (state === 'done') return []
  const why = state === 'behind' ? 'has not loaded the new ca.pem' : 'does not answer'
  return [
    `  ${escapeLine(id)} ${why}. If it runs on another machine, copy ${escapeLine(file)} into its folder there.`,
  ]
}

/** Nodes that do not answer or were removed are left out. */
export async function askNodes(session: Session): Promise<ReadonlyMap<string, StatusView>> {
  const client = await session.client({ proven: false, anonymous: true })
  const members = (await askEveryNode(client, session.eachNodeMs)).filter(({ removed }) => !removed)
  return new Map(members.map((status) => [status.nodeId, status]))
}

/** Leaves out the removed nodes that still run. The session has already dropped those that are silent. */
export async function listedMembers(session: Session): Promise<readonly ClusterNode[]> {
  const client = await session.client({ proven: false, anonymous: true })
  const { nodes } = await session.cluster()
  const options = { deadlineMs: session.eachNodeMs }
  const answers = await Promise.all(
    nodes.map((node) => client.status(node.client, options).catch(() => null)),
  )
  return nodes.filter(({ id }, at) => answers[at]?.nodeId !== id || !answers[at].removed)
}
