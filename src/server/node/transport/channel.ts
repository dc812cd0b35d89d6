/** Each client has its own subchannel pool, because a shared one that failed keeps returning its cached error. */
import {
  Client,
  credentials,
  Metadata,
  status,
  type ChannelOptions,
  type ServiceError,
} from '@grpc/grpc-js'
import type { HostPort } from '../../../base/address.js'
import { CountersignError } from '../../../base/errors.js'
import { messageBytesMax } from '../../../wire/index.js'
import { certificateName } from './peer-identity.js'
import type { PeersOptions, TransportTiming } from './options.js'

export function openClient(
  options: Pick<PeersOptions, 'tls'>,
  timing: TransportTiming,
  peer: { readonly id: string },
  address: HostPort,
): Client {
  const { ca, certificate, key } = options.tls
  const host = address.host.includes(':') ? `[${address.host}]` : address.host
  return new Client(
    `${host}:${address.port}`,
    credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(certificate)),
    {
      ...channelOptions,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.ssl_target_name_override': certificateName(peer.id),
      'grpc.keepalive_time_ms': timing.keepaliveMs,
      'grpc.keepalive_timeout_ms': timing.keepaliveMs,
    },
  )
}

const codeTrailer = 'countersign-code'
const codesSent = [
  'NODE_REMOVED',
  'NODE_COPIED',
  'PEER_REFUSED',
  'FETCH_GONE',
  'BUSY',
  'NODE_STARTING',
  'NODE_STOPPING',
  'TRANSFER_FAILED',
  'INPUT_INVALID',
] as const

/** Encodes a refusal as a gRPC status, with the error code in a trailer. */
export function refusalStatus(error: CountersignError): {
  readonly code: status
  readonly details: string
  readonly metadata: Metadata
} {
  const metadata = new Metadata()
  metadata.set(codeTrailer, error.code)
  return { code: statusOf(error), details: error.message, metadata }
}

export function refusalOf(error: ServiceError): CountersignError {
  const [sent] = error.metadata.get(codeTrailer)
  const code = codesSent.find((candidate) => candidate === sent) ?? 'UNREACHABLE'
  return new CountersignError(code, error.details, { cause: error })
}

function statusOf(error: CountersignError): status {
  switch (error.code) {
    case 'PEER_REFUSED':
    case 'NODE_REMOVED':
    case 'NODE_COPIED':
      return status.PERMISSION_DENIED
    case 'FETCH_GONE':
      return status.NOT_FOUND
    case 'BUSY':
    case 'NODE_STARTING':
    case 'NODE_STOPPING':
    case 'TRANSFER_FAILED':
      return status.ABORTED
    default:
      return status.INVALID_ARGUMENT
  }
}

export function asBytes(bytes: Buffer): Uint8Array {
  return bytes
}

export const channelOptions: ChannelOptions = {
  'grpc.max_receive_message_length': messageBytesMax,
  'grpc.max_send_message_length': messageBytesMax,
  // With HTTP/2's default window of 64 KiB, a 1 MiB frame would stall sixteen times.
  'grpc-node.flow_control_window': 2 * messageBytesMax,
  // Peers are never behind a proxy, whatever the environment says about web traffic.
  'grpc.enable_http_proxy': 0,
  // The stream is one long call, so retries would only buffer copies of what was sent.
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  // Channelz adds bookkeeping to each message, for a debugging service that is not offered.
  'grpc.enable_channelz': 0,
}
