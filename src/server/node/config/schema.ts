/** Every configuration key. A key without a default is required unless it is marked optional. */
import { definedFields } from '../../../base/defined-fields.js'
import { keyBytesPerDayDefault } from '../limits.js'
import type { ConfigSchema, ConfigValueOf } from './value-schema.js'

export interface ConfigSetting extends ConfigSchema {
  readonly type: NonNullable<ConfigSchema['type']>
  /** How the manual names the type of an array or object. Both are empty by default. */
  readonly typeText?: string
  readonly default?: string | number | boolean
  /** The key whose value is the default. */
  readonly defaultsTo?: string
  readonly isOptional?: true
  /** A relative path is resolved against the configuration file's folder. */
  readonly isPath?: true
  readonly description: string
}

const address = '^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]+):[0-9]{1,5}$'
const nodeName = '^[a-z0-9][a-z0-9-]{0,62}$'
const incarnation = '^[0-9a-f]{32}$'
const audience = '^[!-~]{1,100}$'
const pageUrl = '^https?://[^\\s?#@]{1,200}$'
const baseUrl = '^https?://[^\\s?#@]*[^\\s?#@/]$'
const mebibyte = 1024 * 1024

/** Describes each pattern for error messages, to follow "must be". */
export const patternWords: ReadonlyMap<unknown, string> = new Map([
  [address, 'host:port, such as 127.0.0.1:7100'],
  [nodeName, 'lower-case letters, digits and "-", at most 63'],
  [pageUrl, 'a URL without a query, such as https://ops.example/countersign/node-1/'],
  [incarnation, '32 hex digits'],
  [audience, '1 to 100 printable characters without spaces'],
])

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
  'check.failed',
  'check.overdue',
  'node.down',
  'node.isolated',
  'node.released',
  'node.replaced',
  'rollout.moved',
  'rollout.paused',
  'rollout.overdue',
  'incident.recovered',
  'change.objected',
  'change.commented',
  'ratification.wanted',
  'ratification.expiring',
  'change.ended',
  'standing.suspended',
  'standing.expiring',
] as const
export type WebhookEvent = (typeof webhookEvents)[number]

const webhookFormats = ['json', 'slack', 'mattermost', 'teams'] as const
export type WebhookFormat = (typeof webhookFormats)[number]

/** The callers that an HTTP route admits, for `http.config` and `http.messages`. */
const configCallers = ['loopback', 'open', 'off'] as const
export type ConfigCallers = (typeof configCallers)[number]

const memberSchema = {
  type: 'object',
  additionalProperties: false,
  required: ['id', 'address', 'incarnation', 'nodeKey'],
  properties: {
    id: { type: 'string', pattern: nodeName },
    /** The address of the peer protocol. */
    address: { type: 'string', pattern: address },
    incarnation: { type: 'string', pattern: incarnation },
    /** SPKI DER in base64. */
    nodeKey: { type: 'string', minLength: 1 },
  },
} as const satisfies ConfigSchema

const witnessSchema = {
  type: 'object',
  additionalProperties: false,
  required: ['key', 'url'],
  properties: {
    /** Verifier key of a signed note. */
    key: { type: 'string', minLength: 1 },
    url: { type: 'string', pattern: baseUrl },
  },
} as const satisfies ConfigSchema

/** How this node reaches a signal source. The cluster's documents hold only the source's id. */
const sourceSchema = {
  type: 'object',
  additionalProperties: false,
  required: ['source'],
  properties: {
    source: { type: 'string', pattern: nodeName },
    /** The URL of a Prometheus. If absent, exporters push to this node. */
    url: { type: 'string', pattern: baseUrl },
    user: { type: 'string', pattern: '^[^:]+$' },
    secretFile: { type: 'string', minLength: 1 },
  },
} as const satisfies ConfigSchema

const webhookSchema = {
  type: 'object',
  additionalProperties: false,
  required: ['url'],
  properties: {
    url: { type: 'string', pattern: '^https?://[^\\s#@]+$' },
    /** The file holds `whsec_` and the secret in base64. Only `json` needs one. */
    secretFile: { type: 'string', minLength: 1 },
    /** Default: all events. */
    events: { type: 'array', minItems: 1, items: { enum: webhookEvents } },
    /** Default: `json`. */
    format: { enum: webhookFormats },
    /** Limits the webhook to changes whose rules name this channel in `notify`. */
    channel: { type: 'string' },
    /** The chat handle of each person. */
    mentions: { type: 'object', additionalProperties: { type: 'string' } },
    /** Whether notices show values and comments. Default: false. */
    values: { type: 'boolean' },
  },
} as const satisfies ConfigSchema

const settings = {
  nodeId: {
    type: 'string',
    pattern: nodeName,
    description: 'Id of this node, from the genesis file or from a change under `/sys/nodes/`.',
  },
  dataDirectory: {
    type: 'string',
    isPath: true,
    description:
      'Directory with the data of this node. `countersign init` creates it; the node never does. Never share it between nodes.',
  },
  genesisFile: {
    type: 'string',
    isPath: true,
    description: 'The genesis file of the cluster. It must be identical on every node.',
  },
  'tls.caFile': {
    type: 'string',
    isPath: true,
    description:
      'CA that signed the node certificates (PEM, may hold several). The three `tls` files are reloaded while the node runs.',
  },
  'tls.certificateFile': {
    type: 'string',
    isPath: true,
    description:
      'Certificate of this node (PEM). It must name `<nodeId>.node` and the addresses that clients use.',
  },
  'tls.keyFile': {
    type: 'string',
    isPath: true,
    description: 'Private key of that certificate (PEM).',
  },
  'tls.pageCertificateFile': {
    type: 'string',
    isPath: true,
    isOptional: true,
    description:
      'Certificate that browsers trust, with its chain (PEM). With it, `listen.page` serves HTTPS. It is reloaded while the node runs.',
  },
  'tls.pageKeyFile': {
    type: 'string',
    isPath: true,
    isOptional: true,
    description: 'Private key of that certificate (PEM).',
  },
  nodeKeyFile: {
    type: 'string',
    isPath: true,
    description: 'Key that signs this node’s timestamps for log time (Ed25519, PKCS#8 PEM).',
  },
  logKeyFile: {
    type: 'string',
    isPath: true,
    isOptional: true,
    description:
      'Key that signs audit log checkpoints. Default: `log.key.pem` next to the node key, if it exists.',
  },
  cosignerKeyFile: {
    type: 'string',
    isPath: true,
    isOptional: true,
    description:
      'Key that cosigns the checkpoints this node has verified. Default: `cosigner.key.pem` next to the node key, if it exists.',
  },
  analyserKeyFile: {
    type: 'string',
    isPath: true,
    isOptional: true,
    description:
      'Key that signs risk reports while this node is the leader. Default: `analyser.key.pem` next to the node key, if it exists. Without a key the node makes no reports.',
  },
  detectorKeyFile: {
    type: 'string',
    isPath: true,
    isOptional: true,
    description:
      'Key with which this node’s detector blames a change for a bad metric. Default: `detector.key.pem` next to the node key, if it exists. Without a key the detector is off.',
  },
  'listen.peer': {
    type: 'string',
    pattern: address,
    default: '127.0.0.1:7100',
    description: 'Address for the other nodes (mutual TLS).',
  },
  'listen.client': {
    type: 'string',
    pattern: address,
    default: '127.0.0.1:7200',
    description: 'Address for clients (gRPC over TLS).',
  },
  'listen.status': {
    type: 'string',
    pattern: address,
    default: '127.0.0.1:7300',
    description:
      'Address for health checks, status, metrics and the web page. It answers plain HTTP, and [HTTPS](docs/operating/read-access.md#tls) with the certificate of the node. Give browsers on other machines `listen.page`.',
  },
  'listen.page': {
    type: 'string',
    pattern: address,
    isOptional: true,
    description:
      'Address at which a private cluster [serves its web page](docs/operating/login.md#serve-the-page) to other machines. It is plain HTTP for an ingress, or HTTPS with `tls.pageCertificateFile`. Needs `advertise.page`.',
  },
  'advertise.client': {
    type: 'string',
    pattern: address,
    defaultsTo: 'listen.client',
    description: 'Address that other nodes give to clients while this node is the leader.',
  },
  'advertise.page': {
    type: 'string',
    isOptional: true,
    pattern: pageUrl,
    description:
      'URL at which people open the [web page](docs/operating/login.md#serve-the-page) of this node. All nodes can share one. Notifications and the pages of the other nodes link to it. Without it: the address of `listen.status`, with the host of `advertise.client` in place of `0.0.0.0`.',
  },
  tunnel: {
    type: 'boolean',
    default: false,
    description:
      'Lets anybody who reaches `listen.client` also reach the client ports and audit logs of all members that have this set. [`--via`](docs/reference/cli.md#through-one-address) needs it.',
  },
  peers: {
    type: 'object',
    additionalProperties: { type: 'string', pattern: address },
    typeText: 'node id to host:port',
    description:
      'Overrides the peer addresses of other nodes. As a variable: `node-2=host:port,node-3=host:port`.',
  },
  join: {
    type: 'boolean',
    default: false,
    description:
      'Set for a node that is not in the genesis file: it waits until the cluster adds it. `countersign node add` writes it. No effect once the node is a member.',
  },
  incarnation: {
    type: 'string',
    pattern: incarnation,
    isOptional: true,
    description:
      'Ties this node id to its data directory: 16 bytes in hex, as registered in the cluster. Only with `join`; founding nodes have it in the genesis file.',
  },
  members: {
    type: 'array',
    items: memberSchema,
    typeText: 'list of nodes',
    description:
      'Members that are not in the genesis file, so that a joining node can connect to them: a list of `{id, address, incarnation, nodeKey}`.',
  },
  inherit: {
    type: 'boolean',
    default: false,
    description:
      'At its next start, the node [takes over the settings](docs/operating/install.md#settings-of-a-new-node) that most of `members` have alike. It writes them into this file, and removes this key. `countersign node add` writes it.',
  },
  witnesses: {
    type: 'array',
    items: witnessSchema,
    maxItems: 16,
    typeText: 'list of witnesses',
    description:
      'External [witnesses](docs/operating/audit.md#add-a-witness) of the audit log: a list of `{key, url}`, the same on every node. `key` is the verifier key that `countersign witness init` prints. `url` is the address without `/add-checkpoint`.',
  },
  signals: {
    type: 'array',
    items: sourceSchema,
    maxItems: 256,
    typeText: 'list of sources',
    description:
      'Sources of [watched metrics](docs/reference/detectors.md#watched-metrics): a list of `{source, url, user, secretFile}`. With `url`, the node queries that Prometheus; the first line of `secretFile` is the bearer token, or the password of `user`. Without `url`, OpenTelemetry exporters push to the node, and that line is their token.',
  },
  webhooks: {
    type: 'array',
    items: webhookSchema,
    maxItems: 16,
    typeText: 'list of webhooks',
    description:
      '[Webhooks](docs/operating/notices.md) that the leader notifies about changes, incidents and nodes: a list of `{url, format, secretFile, events, channel, mentions, values}`, the same on every node.',
  },
  'response.mode': {
    type: 'string',
    enum: ['act', 'watch'],
    default: 'act',
    description:
      'What this node’s [detector](docs/guides/rollback.md) does about a bad metric or an unhealthy node. `act`: it signs a statement that names the change or the node. `watch`: it only logs what it would sign.',
  },
  'http.config': {
    type: 'string',
    enum: configCallers,
    default: 'loopback',
    description:
      'Who can read the configuration [over HTTP](docs/guides/reading-configuration.md#read-settings-over-http) at `listen.status`. `loopback`: programs on this machine, not through a proxy, and readers at `listen.page`. `open`: everybody who reaches the port. `off`: nobody.',
  },
  'http.messages': {
    type: 'string',
    enum: configCallers,
    default: 'loopback',
    description:
      'Who can submit signed messages over HTTP at `listen.status`, as the [web page](docs/guides/web.md) does. Same values as `http.config`.',
  },
  'access.audience': {
    type: 'string',
    pattern: audience,
    default: 'countersign',
    description:
      'Audience that [reader tokens](docs/operating/read-access.md) must be issued for. Servers that trust each other share it.',
  },
  'access.auditLog': {
    type: 'string',
    enum: ['readers', 'open'],
    isOptional: true,
    description:
      'Who gets the entries of [the audit log](docs/operating/read-access.md#the-audit-log) once a path is restricted. `readers`: those who may read everything. `open`: everybody who reaches `listen.status`. Default: `readers`.',
  },
  'access.loginSecretFile': {
    type: 'string',
    isPath: true,
    isOptional: true,
    description:
      'File whose first line is the client secret for the [login](docs/operating/login.md). It is read at each login. Without it, the node is a public client.',
  },
  'raft.tickMs': {
    type: 'integer',
    default: 10,
    minimum: 1,
    maximum: 1000,
    description: 'Length of a tick in milliseconds. All other Raft times are in ticks.',
  },
  'raft.heartbeatTicks': {
    type: 'integer',
    default: 10,
    minimum: 1,
    maximum: 1000,
    description:
      'Longest interval between two heartbeats of the leader, unless all nodes rest (`raft.restTicks`).',
  },
  'raft.restTicks': {
    type: 'integer',
    default: 100,
    minimum: 0,
    maximum: 100_000,
    description:
      'Interval between two heartbeats once a cluster has had no work for this long. Followers wait that much longer. At most `raft.electionTicksMin` is used. 0 turns it off.',
  },
  'raft.electionTicksMin': {
    type: 'integer',
    default: 100,
    minimum: 2,
    maximum: 100_000,
    description:
      'Shortest election timeout: how long a follower waits for the leader before it starts an election. Must be above `raft.heartbeatTicks`. Less than ten heartbeats causes needless elections on a busy machine.',
  },
  'raft.electionTicksMax': {
    type: 'integer',
    default: 200,
    minimum: 3,
    maximum: 100_000,
    description: 'Longest election timeout. Each timeout is chosen at random between the two.',
  },
  'raft.refusalTicksMax': {
    type: 'integer',
    default: 4,
    minimum: 0,
    maximum: 1000,
    description:
      'When the leader’s port refuses connections, the others campaign one after the other, in the order of their ids. None waits longer than this.',
  },
  'raft.electionTicksFloor': {
    type: 'integer',
    default: 30,
    minimum: 2,
    maximum: 100_000,
    description:
      'The election timeout [adapts](docs/operating/monitoring.md#election-timing) down to this when heartbeats arrive regularly and a client waits. Set it to `raft.electionTicksMin` or more to turn that off.',
  },
  'raft.electionTicksCeiling': {
    type: 'integer',
    default: 1000,
    minimum: 2,
    maximum: 100_000,
    description:
      'The election timeout adapts up to this when the network or the disks are slow. Set it to `raft.electionTicksMin` or less to turn that off.',
  },
  'raft.appendBytesMax': {
    type: 'integer',
    default: mebibyte,
    minimum: 1024,
    maximum: 3 * mebibyte,
    description: 'Largest payload of one append message. The limit of gRPC is 4 MiB.',
  },
  'raft.inflightMessagesMax': {
    type: 'integer',
    default: 256,
    minimum: 1,
    maximum: 65_536,
    description: 'Unacknowledged append messages per peer.',
  },
  'raft.inflightBytesMax': {
    type: 'integer',
    default: 8 * mebibyte,
    minimum: 1024,
    maximum: 1024 * mebibyte,
    description: 'Unacknowledged bytes per peer.',
  },
  'raft.uncommittedBytesMax': {
    type: 'integer',
    default: 64 * mebibyte,
    minimum: 1024,
    maximum: 1024 * mebibyte,
    description: 'Bytes that are not committed yet. Above it, commands get `BUSY`.',
  },
  'raft.applyingBytesMax': {
    type: 'integer',
    default: 16 * mebibyte,
    minimum: 1024,
    maximum: 1024 * mebibyte,
    description: 'Bytes that are committed and wait to be applied.',
  },
  'raft.snapshotEntries': {
    type: 'integer',
    default: 10_000,
    minimum: 1,
    maximum: 100_000_000,
    description: 'Save a snapshot and compact the log after this many applied entries.',
  },
  'raft.snapshotBytes': {
    type: 'integer',
    default: 64 * mebibyte,
    minimum: 1024,
    maximum: 16_384 * mebibyte,
    description: 'The same in bytes of applied commands. The limit that is reached first counts.',
  },
  'raft.keptEntries': {
    type: 'integer',
    default: 5000,
    minimum: 0,
    maximum: 100_000_000,
    description:
      'Entries kept when the log is compacted, so that a node can catch up after a short outage without a snapshot.',
  },
  'raft.pinTicksMax': {
    type: 'integer',
    default: 6000,
    minimum: 1,
    maximum: 1_000_000,
    description:
      'While a peer fetches a snapshot, the entries after it are kept. This ends after this many ticks without progress, plus 32 per MiB fetched.',
  },
  'raft.pinnedBytesMax': {
    type: 'integer',
    default: 256 * mebibyte,
    minimum: 1024,
    maximum: 16_384 * mebibyte,
    description: 'Most bytes of log kept for such a peer.',
  },
  'scrub.everyHours': {
    type: 'integer',
    default: 24,
    minimum: 0,
    maximum: 8760,
    description:
      'Hours between background checks of the newest snapshot, the state, the Raft log and the audit log on disk. 0 turns them off. Otherwise the audit log is also checked soon after a start. The Raft log, the snapshot and the files of the state are also checked at every start, or soon after it if they are large.',
  },
  'limits.commandsInFlightMax': {
    type: 'integer',
    default: 4096,
    minimum: 1,
    maximum: 1_000_000,
    description: 'Commands that wait for their result on this node. Above it: `BUSY`.',
  },
  'limits.watchersMax': {
    type: 'integer',
    default: 1000,
    minimum: 0,
    maximum: 1_000_000,
    description: 'Concurrent watches. Above it: `BUSY`.',
  },
  'limits.keyBytesPerDay': {
    type: 'integer',
    default: keyBytesPerDayDefault,
    minimum: 2 * 1024 * 1024,
    maximum: 2 ** 40,
    description:
      'Bytes of accepted messages that one key can add to the log through this node, at once or over a day. Above it: `RATE_LIMITED`.',
  },
  'limits.personMessagesPerSecond': {
    type: 'integer',
    default: 500,
    minimum: 1,
    maximum: 1_000_000,
    description:
      'Signed messages per person and second on this node, over all connections. Bursts can be five times as large. Above it: `RATE_LIMITED`.',
  },
  'limits.personReadsPerSecond': {
    type: 'integer',
    default: 500,
    minimum: 1,
    maximum: 1_000_000,
    description: 'The same for [authenticated reads](docs/operating/read-access.md).',
  },
  'tracing.url': {
    type: 'string',
    isOptional: true,
    pattern: '^https?://[^\\s?#@]+$',
    description:
      'OpenTelemetry collector (HTTP) for [traces](docs/operating/monitoring.md), with its path: `http://127.0.0.1:4318/v1/traces`. Without it, tracing is off and not loaded.',
  },
  'tracing.share': {
    type: 'integer',
    default: 100,
    minimum: 1,
    maximum: 100,
    description:
      'Percentage of requests to trace. Nodes with the same share trace the same requests.',
  },
  'log.level': {
    type: 'string',
    enum: ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'],
    default: 'info',
    description:
      '`fatal`: the node exits. `error`: something is lost or wrong. `warn`: needs attention, not urgently. `info`: main events. `debug`: every connection and election. `trace`: every Raft transition.',
  },
  'log.pretty': {
    type: 'boolean',
    default: false,
    description: 'Log readable lines instead of JSON.',
  },
  // See `testSwitch` in load.ts. No test option may weaken a check of the state machine.
  'test.admitForged': {
    type: 'boolean',
    default: false,
    description:
      'For demos and tests: as leader, this node appends commands without checking them. Every node still rejects a forged one when it applies it. Needs `COUNTERSIGN_TEST_OPTIONS=1`.',
  },
  'test.powerCut': {
    type: 'boolean',
    default: false,
    description:
      'For the [chaos tests](docs/internals/fault-testing.md#chaos), which load a simulated disk into the node, so that SIGKILL acts as a power cut. The package does not contain that disk: without it, the key only logs a warning. Needs `COUNTERSIGN_TEST_OPTIONS=1`.',
  },
} as const satisfies Record<string, ConfigSetting>

type Settings = typeof settings
export type SettingKey = keyof Settings

/** A node's effective configuration: defaults filled in, paths absolute, frozen. */
export type NodeConfig = Section<''> & { readonly [Name in SectionName]: Section<`${Name}.`> }

type SectionName<Key = SettingKey> = Key extends `${infer Name}.${string}` ? Name : never

type OptionalKey = {
  [Key in SettingKey]: Settings[Key] extends { readonly isOptional: true } ? Key : never
}[SettingKey]

/** The rest of a key that lies directly under the prefix. */
type NameUnder<Prefix extends string, Key> = Key extends `${Prefix}${infer Name}`
  ? Exclude<Name, `${string}.${string}`>
  : never

type Section<Prefix extends string> = {
  readonly [Key in Exclude<SettingKey, OptionalKey> as NameUnder<Prefix, Key>]: ConfigValueOf<
    Settings[Key]
  >
} & { readonly [Key in OptionalKey as NameUnder<Prefix, Key>]?: ConfigValueOf<Settings[Key]> }

export const settingKeys = Object.keys(settings) as readonly SettingKey[]

export function settingOf(key: SettingKey): ConfigSetting {
  return settings[key]
}

/** Returns the key's environment variable, such as COUNTERSIGN_RAFT_TICK_MS for `raft.tickMs`. */
export function environmentName(key: SettingKey): string {
  return `COUNTERSIGN_${key.replace(/[A-Z]/g, '_$&').replaceAll('.', '_').toUpperCase()}`
}

export function schemaOf(setting: ConfigSetting): ConfigSchema {
  const { type, pattern, minimum, maximum, maxItems, items, additionalProperties } = setting
  return {
    type,
    ...(type === 'string' && { minLength: 1 }),
    ...definedFields({ enum: setting.enum, pattern, minimum, maximum }),
    ...definedFields({ maxItems, items, additionalProperties }),
  }
}
