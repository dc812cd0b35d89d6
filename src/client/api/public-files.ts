/** Fetches a cluster's public files for the holder of an invitation, who has no CA to verify a node with yet. */
import { Client, credentials } from '@grpc/grpc-js'
import { computeClusterId } from '../../core/approval/index.js'
import { toBuffer } from '../../base/bytes.js'
import { certificatesIn, summaryOf } from '../../base/certificates.js'
import { CountersignError, messageOf } from '../../base/errors.js'
import { invitationsMethods } from '../../wire/index.js'
import { channelOptions, greetingName } from './connections.js'
import type { MemberInvitation, ReaderInvitation } from './invitations/index.js'
import { tunnelledClient } from './tunnelled-client.js'

export interface PublicFiles {
  /** PEM. */
  readonly ca: string
  readonly genesis: string
}

/** Returns the files of the first node whose answer matches the invitation. Throws UNREACHABLE or WRONG_CLUSTER. */
export async function fetchPublicFiles(
  invitation: MemberInvitation | ReaderInvitation,
  deadlineMs: number,
  addresses: readonly string[] = invitation.nodes.map(({ client }) => client),
  via?: string,
): Promise<PublicFiles> {
  const clients = addresses.map((address) => unverifiedClient(address, via))
  try {
    return await Promise.any(
      clients.map(async (client) => checked(await filesAt(client, deadlineMs), invitation)),
    )
  } catch (thrown) {
    const errors = (thrown as AggregateError).errors as readonly unknown[]
    const lines = errors.map((error, at) => `${addresses[at] ?? ''}: ${messageOf(error)}`)
    const isWrong = errors.some((error) => error instanceof CountersignError)
    const next = isWrong
      ? 'Nothing was saved. Another cluster answers there, or somebody is in between. Tell the person who invited you.'
      : 'Check that this machine reaches a node. If it has another address here, add --address <host:port>, or --via <host:port> for a load balancer. If the nodes have moved, ask for a new invitation.'
    throw new CountersignError(
      isWrong ? 'WRONG_CLUSTER' : 'UNREACHABLE',
      ['No node sent the files that the invitation names.', ...lines].join('\n'),
      { details: { next } },
    )
  } finally {
    for (const client of clients) client.close()
  }
}

/** The connection carries an empty question and public files, which are then checked against the invitation. */
function unverifiedClient(address: string, via: string | undefined): Client {
  const anybody = credentials.createSsl(null, null, null, { rejectUnauthorized: false })
  const options = { ...channelOptions, 'grpc.ssl_target_name_override': greetingName }
  return via === undefined
    ? new Client(address, anybody, options)
    : tunnelledClient(via, address, anybody, options)
}

function filesAt(client: Client, deadlineMs: number): Promise<PublicFiles> {
  const { path, request, response } = invitationsMethods.getFiles
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      () => toBuffer(request.encode({ onlyAddresses: false })),
      (bytes) => response.decode(bytes),
      {},
      { deadline: Date.now() + deadlineMs },
      (error, files) => {
        if (files === undefined) reject(new Error(error?.details.split('. ')[0]))
        else resolve(files)
      },
    )
  })
}

/** Keeps only the CAs that the invitation names, so a node cannot add one. */
function checked(
  { ca, genesis }: PublicFiles,
  invitation: MemberInvitation | ReaderInvitation,
): PublicFiles {
  const { clusterId } = invitation.kind === 'member' ? invitation.terms : invitation
  const { caPins } = invitation
  if (computeClusterId(Buffer.from(genesis)) !== clusterId) {
    throw new CountersignError('WRONG_CLUSTER', 'its genesis is not that of the invitation')
  }
  const pinned = certificatesIn(ca).filter((one) => caPins.includes(summaryOf(one).fingerprint))
  if (pinned.length === 0) {
    throw new CountersignError('WRONG_CLUSTER', 'its CA is not that of the invitation')
  }
  return { ca: pinned.map(String).join(''), genesis }
}
