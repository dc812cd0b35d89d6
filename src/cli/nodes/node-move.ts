import { isIP } from 'node:net'
import tls from 'node:tls'
import type { Command } from 'commander'
import { documentPutBy, isAddress } from '../../core/approval/index.js'
import { splitAddress } from '../../base/address.js'
import { shortId } from '../../base/short-id.js'
import { openRevision, type CountersignClient } from '../../client/api/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../../base/failures.js'
import { certificateAt, hostPort, type NodeAt } from '../../tasks/provisioning/index.js'
import {
  nodePath,
  openChangeOf,
  putDocument,
  readNodes,
} from '../../client/changes/governed-documents.js'
import { proposeNodes, putClusterNode, reportNothingToPropose } from './node-change.js'
import type { Session } from '../session.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

interface Options extends TextOptions {
  readonly to: string
}

export function define(command: Command, open: OpenSession): void {
  const described = command
    .argument('<node>', 'id of the node')
    .requiredOption(
      '--to <host[:peer[:client:status]]>',
      'its new address; ports that you leave out stay the same',
    )
  addTextOptions(described)
    .addHelpText('after', remarks)
    .action(async (id: string, options: Options) => {
      const session = open()
      const cluster = await session.cluster()
      const client = await session.client()
      const members = await readNodes(client)
      const node = members.find((one) => one.id === id)
      if (node === undefined) {
        throw badInput(
          `There is no node ${id}.`,
          `Nodes: ${members.map((one) => one.id).join(', ')}.`,
        )
      }
      const known = cluster.nodes.find((one) => one.id === id)
      const place = placeOf(options.to, {
        peer: splitAddress(node.address).port,
        client: known === undefined ? undefined : splitAddress(known.client).port,
        status: known === undefined ? undefined : splitAddress(known.status).port,
      })
      const taken = members.find((one) => one.id !== id && one.address === place.peer)
      if (taken !== undefined) throw badInput(`${taken.id} already has the address ${place.peer}.`)
      const { host } = place
      const shown = await certificateAt({ id, address: place.peer }, cluster.ca, session.eachNodeMs)
      const isNamed =
        shown !== null && shown !== 'expired' && tls.checkServerIdentity(host, shown) === undefined
      if (shown === null) {
        session.output.note(
          `${id} cannot be reached at ${place.peer} from here, so its certificate was not checked. If you can, start it there first.`,
        )
      } else if (!isNamed) {
        session.output.note(
          `The certificate of ${id} is not valid for ${host}. The other nodes will accept it, but clients will not.`,
          `Renew it: countersign certificate renew ${id} --also-name ${host}`,
        )
      }
      const json = {
        node: id,
        address: place.peer,
        certificateNamesIt: shown === null ? null : isNamed,
      }
      if (node.address === place.peer) {
        reportNothingToPropose(session, json, `${id} already has the address ${place.peer}.`)
      } else {
        await refuseOtherMove(session, client, { id, address: place.peer })
        await proposeNodes(session, options, {
          about: id,
          ops: [putDocument(nodePath(id), { ...node, address: place.peer })],
          title: `Move the node ${id} to ${place.peer}`,
          next: [
            `When the change is active, the other nodes connect to ${id} at ${place.peer}.`,
            `Also update \`listen\` and \`advertise.client\` in its node.json.`,
          ],
          json,
        })
      }
      // Update the local cluster.json now. Other users learn the address from the nodes.
      if (known !== undefined) {
        const { client: clientAddress, status } = place
        await putClusterNode(session, { ...known, client: clientAddress, status })
      }
    })
}

/** Refuses if another change for this node is open, because `proposeNodes` would show that one instead. */
async function refuseOtherMove(
  session: Session,
  client: CountersignClient,
  { id, address }: NodeAt,
): Promise<void> {
  const open = await openChangeOf(client, id)
  if (open === undefined) return
  const { clusterId } = await session.cluster()
  const { changeId } = open
  const { body } = openRevision((await client.getChange(changeId)).value, { clusterId })
  const says = body.ops.some(
    (op) => op.path === nodePath(id) && documentPutBy('node', op)?.address === address,
  )
  if (says) return
  throw badInput(
    `Change ${shortId(changeId)} for ${id} is still open, and it does not move the node to ${address}.`,
    `Review it and withdraw it first: countersign withdraw ${shortId(changeId)}`,
  )
}

interface Ports {
  readonly peer: number
  readonly client: number | undefined
  readonly status: number | undefined
}

function placeOf(text: string, before: Ports) {
  const match = /^(\[[0-9a-fA-F:.]+\]|[^:[\]]+)(?::(\d{1,5})(?::(\d{1,5}):(\d{1,5}))?)?$/.exec(text)
  const host = match?.[1]?.replace(/^\[|\]$/g, '') ?? ''
  const peerPort = Number(match?.[2] ?? before.peer)
  const address = (port: number) => hostPort(host, port)
  const all = [
    peerPort,
    Number(match?.[3] ?? before.client ?? peerPort + 100),
    Number(match?.[4] ?? before.status ?? peerPort + 200),
  ]
  // An IPv6 address needs brackets, or its colons would be read as ports.
  if (match === null || !all.every((port) => isAddress(address(port)))) {
    const next = isIP(text) === 6 ? `[${text}]` : '10.0.0.13, or 10.0.0.13:7100:7200:7300'
    throw usage(`--to ${text} is not a valid address.`, `Write it like ${next}.`)
  }
  if (new Set(all).size !== 3) throw usage('The three ports of a node must differ.')
  const [peer = '', client = '', status = ''] = all.map(address)
  return { host, peer, client, status }
}

const remarks = `
For a node that has a new address or host name. It keeps its id, keys and data.
Until the change is active, the other nodes cannot reach it and it counts as
down. Move one node at a time.`
