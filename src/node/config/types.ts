/** The effective configuration of one node: every key filled in, paths absolute, deep-frozen. */
export interface NodeConfig {
  readonly nodeId: string
  readonly dataDirectory: string
  readonly genesisFile: string
  readonly tls: {
    readonly caFile: string
    readonly certificateFile: string
    readonly keyFile: string
  }
  readonly nodeKeyFile: string
  /** Left out: `log.key.pem` and `cosigner.key.pem` beside the node key. */
  readonly logKeyFile?: string
  readonly cosignerKeyFile?: string
  /** Left out: `analyser.key.pem` beside the node key. */
  readonly analyserKeyFile?: string
  /** Left out: `detector.key.pem` beside the node key. */
  readonly detectorKeyFile?: string
  /** host:port each. */
  readonly listen: { readonly peer: string; readonly client: string; readonly status: string }
  /** `client`: host:port where clients reach this node. `page`: the URL where people do. */
  readonly advertise: { readonly client: string; readonly page?: string }
  /** Node id to host:port, where it differs from genesis. */
  readonly peers: Readonly<Record<string, string>>
  /** Not in genesis: waits until the cluster takes it in. */
  readonly join: boolean
  /** 16 bytes hex; there exactly when `join` is true. */
  readonly incarnation?: string
  /** Nodes known beside genesis. */
  readonly members: readonly KnownMember[]
  /** External witnesses of the audit log. */
  readonly witnesses: readonly KnownWitness[]
  /** Where the sources of signals are. */
  readonly signals: readonly KnownSource[]
  /** Whom this node tells what happened, while it leads. */
  readonly webhooks: readonly KnownWebhook[]
  readonly response: { readonly mode: ResponseMode }
  readonly http: { readonly config: ConfigCallers; readonly messages: ConfigCallers }
  readonly access: { readonly audience: string }
  readonly raft: {
    readonly tickMs: number
    readonly heartbeatTicks: number
    readonly restTicks: number
    readonly electionTicksMin: number
    readonly electionTicksMax: number
    readonly refusalTicksMax: number
    readonly electionTicksFloor: number
    readonly electionTicksCeiling: number
    readonly appendBytesMax: number
    readonly inflightMessagesMax: number
    readonly inflightBytesMax: number
    readonly uncommittedBytesMax: number
    readonly applyingBytesMax: number
    readonly snapshotEntries: number
    readonly snapshotBytes: number
    readonly keptEntries: number
    readonly pinTicksMax: number
    readonly pinnedBytesMax: number
  }
  readonly scrub: { readonly everyHours: number }
  readonly limits: {
    readonly commandsInFlightMax: number
    readonly watchersMax: number
    readonly keyBytesPerDay: number
    readonly personMessagesPerSecond: number
    readonly personReadsPerSecond: number
  }
  readonly tracing: { readonly url?: string; readonly share: number }
  readonly log: { readonly level: LogLevel; readonly pretty: boolean }
  readonly test: { readonly admitForged: boolean; readonly powerCut: boolean }
}

/** A node as a joining one was told of it when its material was made. */
interface KnownMember {
  readonly id: string
  /** host:port of the peer protocol. */
  readonly address: string
  /** 16 bytes hex. */
  readonly incarnation: string
  /** SPKI DER in base64. */
  readonly nodeKey: string
}

interface KnownWitness {
  /** Verifier key of a signed note. */
  readonly key: string
  /** Without a slash at the end. */
  readonly url: string
}

/** A source of signals as this node finds it; the documents of the cluster know its id only. */
interface KnownSource {
  readonly source: string
  /** Of a Prometheus, without a slash at the end. Absent: exporters come to this node. */
  readonly url?: string
  readonly user?: string
  readonly secretFile?: string
}

export const webhookEvents = [
  'incident.rolled-back',
  'incident.frozen',
  'incident.open',
  'approval.wanted',
  'change.approved',
  'change.active',
  'change.rejected',
  'change.expiring',
  'change.closed',
  'node.isolated',
  'node.released',
  'node.replaced',
  'rollout.moved',
  'rollout.paused',
] as const
export type WebhookEvent = (typeof webhookEvents)[number]

interface KnownWebhook {
  readonly url: string
  /** Holds `whsec_` and the secret in base64. */
  readonly secretFile: string
  /** Left out: all. */
  readonly events?: readonly WebhookEvent[]
}
/** Who may read the configuration over HTTP. */
export const configCallers = ['loopback', 'open', 'off'] as const
export type ConfigCallers = (typeof configCallers)[number]

export const responseModes = ['act', 'watch'] as const
type ResponseMode = (typeof responseModes)[number]

export const logLevels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'] as const
type LogLevel = (typeof logLevels)[number]
