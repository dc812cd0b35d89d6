/** Types of genesis and of the documents under `/sys/` that approval depends on. */
import type { Authenticator, KeyAlgorithm } from '../../signing/assertion.js'
import type { Json } from '../../signing/json.js'
import type { Duration, Glob, Hex16, Hex32, Id, Ms, Path, Stage } from '../types.js'

export type PersonKind = 'human' | 'agent' | 'service'

export interface Person {
  readonly id: Id
  readonly kind: PersonKind
  readonly displayName: string
  readonly status: 'active' | 'suspended' | 'removed'
  readonly sponsor?: Id
  readonly node?: Id
  /** Where an agent may propose, or what a service reads and reports on. */
  readonly scope?: readonly Glob[]
  readonly quota?: { readonly open: number; readonly perDay: number }
  /** A human's accounts in other systems, such as `github:bob`. */
  readonly accounts?: readonly string[]
}

export type KeyUse = 'propose' | 'approve' | 'detect' | 'analyse' | 'check' | 'report'

export interface PersonKey {
  readonly keyId: Hex32
  readonly person: Id
  readonly algorithm: KeyAlgorithm
  /** SPKI DER in standard base64. */
  readonly publicKey: string
  /** Set for a passkey or security key (feature level 10). */
  readonly authenticator?: Authenticator
  readonly uses: readonly KeyUse[]
  /** Proof of possession: an `ack` signed by the key, as a DSSE JSON envelope. Absent for genesis keys. */
  readonly proof?: Json
  readonly status: 'active' | 'revoked'
}

export interface Group {
  readonly name: Id
  readonly purpose: string
  readonly members: readonly Id[]
}

export type RuleKind = 'ordinary' | 'rollback' | 'emergency'

export interface Line {
  readonly count: number
  readonly group: Id
}

export interface Window {
  readonly days: readonly ('mon' | 'tue' | 'wed' | 'thu' | 'fri' | 'sat' | 'sun')[]
  readonly from: Duration
  readonly to: Duration
  /** Without it, days and times are in UTC (feature level 14). */
  readonly zone?: Zone
}

export interface Zone {
  /** A label such as Europe/Berlin. No node looks it up. */
  readonly name: string
  /** The offsets from UTC, such as +01:00. */
  readonly winter: string
  readonly summer: string
  /** When summer time begins and ends each year, such as sun>=03-25T01:00Z. */
  readonly from: string
  readonly to: string
}

export interface Rule {
  readonly id: Id
  readonly note?: string
  readonly kind?: RuleKind
  readonly paths: readonly Glob[]
  readonly propose?: { readonly groups: readonly Id[]; readonly agents?: 'never' | 'sponsored' }
  readonly need?: readonly Line[]
  readonly veto?: readonly Line[]
  readonly distinct?: 'rule' | 'global'
  readonly risk?: { readonly medium?: RuleTier; readonly high?: RuleTier }
  readonly windows?: readonly Window[]
  readonly open?: Duration
  readonly use?: Duration
  readonly weakeningDelay?: Duration
  readonly bake?: {
    readonly for: Duration
    readonly watch?: readonly Id[]
    readonly reports?: RuleReports
    /** A later change to the same paths need not wait for this bake (feature level 13). */
    readonly overlap?: 'allow'
  }
  readonly rollback?:
    | { readonly plan: 'none' }
    | { readonly plan: 'inverse'; readonly by: readonly Line[]; readonly freeze?: Duration }
  readonly ttl?: Duration
  readonly ratify?: {
    readonly need: readonly Line[]
    readonly within: Duration
    readonly else: 'inverse'
  }
  /** The first entry that matches the change applies (feature level 8). */
  readonly origins?: readonly RuleOrigin[]
  /** Every approval of a change under this rule needs a key that cannot be copied (feature level 10). */
  readonly keys?: 'device-bound'
  /** The checks that a change of configuration must pass before it takes effect (feature level 12). */
  readonly checks?: readonly RuleCheck[]
  /** The least careful rollout that a change of configuration may have (feature level 13). */
  readonly stages?: readonly Stage[]
  readonly promote?: RulePromotion
  /** Clients and the leader refuse a secret in plain text before it reaches the log (feature level 13). */
  readonly secrets?: 'sealed'
  /** The paths that `secrets` of this rule leaves alone, because their values only look like secrets. */
  readonly notSecret?: readonly Glob[]
  /** A change must name a ticket: any, or one whose URL has one of these prefixes (feature level 14). */
  readonly ticket?: 'required' | readonly string[]
  /** The channels that get the notices about its changes (feature level 14). */
  readonly notify?: readonly Id[]
}

/** What a rule requires in addition from this risk tier on. */
export interface RuleTier {
  readonly need?: readonly Line[]
  /** Feature level 13. Below it, `need` is required. */
  readonly stages?: readonly Stage[]
}

/** A value under the prefix `to` must first have been active under `from` (feature level 13). */
export interface RulePromotion {
  /** Both prefixes end with a slash. */
  readonly from: string
  readonly to: string
  readonly stood: Duration
  /** The paths under `to` whose values differ by environment (feature level 15). */
  readonly except?: readonly Glob[]
}

/** Whose reports of replicas count for a change, and how many of them must be good (feature level 13). */
export interface RuleReports {
  /** The groups whose members may report. */
  readonly from: readonly Id[]
  /** The groups whose members may sign for the replicas of others, as edges and nodes do. */
  readonly relays?: readonly Id[]
  /** The percentage of a reporter's replicas that must have applied the change. Default 90. */
  readonly applied?: number
}

export interface RuleCheck {
  readonly name: Id
  /** The services that may sign its result. One must pass the change, and none may fail it. */
  readonly by: readonly Id[]
}

/** The approvals that replace `need` for a change with proof from another cluster. */
export interface RuleOrigin {
  readonly from: Id
  readonly stood: Duration
  readonly need: readonly Line[]
}

export interface PolicyDocument {
  readonly format: 1
  readonly rules: readonly Rule[]
}

export interface SchemaDocument {
  readonly paths: readonly Glob[]
  readonly schema: ValueSchema
}

export type JsonType = 'array' | 'boolean' | 'integer' | 'null' | 'number' | 'object' | 'string'

/** JSON Schema, as every node evaluates it (docs/guides/schemas.md). */
export type ValueSchema =
  | boolean
  | {
      readonly $schema?: string
      readonly $comment?: string
      readonly title?: string
      readonly description?: string
      readonly default?: Json
      readonly examples?: readonly Json[]
      readonly deprecated?: boolean
      /** Our extension: the replacement for a deprecated name. */
      readonly 'x-replaced-by'?: string
      readonly $defs?: NamedSchemas
      readonly definitions?: NamedSchemas
      readonly $id?: string
      readonly $anchor?: string
      readonly $dynamicAnchor?: string
      readonly $recursiveAnchor?: boolean
      /** Refers to a schema of the same document. */
      readonly $ref?: string
      readonly $dynamicRef?: string
      readonly $recursiveRef?: string
      readonly type?: JsonType | readonly JsonType[]
      readonly enum?: readonly Json[]
      readonly const?: Json
      readonly minimum?: number
      readonly maximum?: number
      /** In draft 4, `true` makes `minimum` exclusive. */
      readonly exclusiveMinimum?: number | boolean
      readonly exclusiveMaximum?: number | boolean
      readonly multipleOf?: number
      readonly pattern?: string
      readonly format?: string
      readonly minLength?: number
      readonly maxLength?: number
      readonly minItems?: number
      readonly maxItems?: number
      readonly uniqueItems?: boolean
      /** Before draft 2020-12, a list here means `prefixItems`, and `additionalItems` is for the rest. */
      readonly items?: ValueSchema | readonly ValueSchema[]
      readonly prefixItems?: readonly ValueSchema[]
      readonly additionalItems?: ValueSchema
      readonly unevaluatedItems?: ValueSchema
      readonly contains?: ValueSchema
      readonly minContains?: number
      readonly maxContains?: number
      readonly minProperties?: number
      readonly maxProperties?: number
      readonly required?: readonly string[]
      readonly properties?: NamedSchemas
      readonly additionalProperties?: ValueSchema
      readonly patternProperties?: NamedSchemas
      readonly unevaluatedProperties?: ValueSchema
      readonly propertyNames?: ValueSchema
      readonly dependentRequired?: Readonly<Record<string, readonly string[]>>
      readonly dependentSchemas?: NamedSchemas
      readonly dependencies?: Readonly<Record<string, ValueSchema | readonly string[]>>
      readonly allOf?: readonly ValueSchema[]
      readonly anyOf?: readonly ValueSchema[]
      readonly oneOf?: readonly ValueSchema[]
      readonly not?: ValueSchema
      readonly if?: ValueSchema
      readonly then?: ValueSchema
      readonly else?: ValueSchema
    }

export type NamedSchemas = Readonly<Record<string, ValueSchema>>

/** A number, or the path of a configuration value that holds it. */
export type Amount = number | Path

export interface ServiceCall {
  readonly service: Id
  readonly timeoutMs: Amount
  /** Attempts after the first. */
  readonly retries: Amount
  /** Calls per thousand requests. */
  readonly milliCalls: number
  /** The limit on concurrent calls. */
  readonly pool?: Amount
}

export interface Service {
  readonly name: Id
  readonly reads: readonly Glob[]
  /** Values that cannot be rolled back, such as the version of a database migration. */
  readonly oneWay?: readonly Glob[]
  readonly calls: readonly ServiceCall[]
  readonly capacity?: {
    /** Concurrent requests, over all instances. */
    readonly servers: Amount
    /** Processing time, not counting waits for other services. */
    readonly microsPerRequest: Amount
  }
  /** The request rate from outside the described services, in thousandths. */
  readonly milliRequestsPerSecond?: Amount
  readonly signals?: readonly Id[]
  /** An age recipient (`age1...`). Values sealed for it can be decrypted only by this service. */
  readonly recipient?: string
}

/** One source of a metric's value. Each node reads it independently. */
export interface MetricSource {
  readonly id: Id
  readonly kind: 'prometheus' | 'push' | 'otlp'
  /** A PromQL query, or a metric selector for `otlp`. */
  readonly query?: string
  /** The only services that may post samples. */
  readonly posters?: readonly Id[]
  /** Set if samples are kept separately for each replica (feature level 7). */
  readonly units?: SourceReplicas
}

/** A replica is one process or host. It has the same name here as when it reads the configuration. */
export interface SourceReplicas {
  /** How the replicas' values are combined into one. */
  readonly total: 'sum' | 'mean' | 'max' | 'min'
  /** The label or attribute that names the replica. Posted samples name their replica themselves. */
  readonly by?: string
}

/** A metric that can be watched during a change's bake time. */
export interface Metric {
  readonly name: Id
  readonly unit: string
  /** The direction in which a shift is bad. */
  readonly direction: 'up' | 'down' | 'either'
  /** With `yes`, missing data counts as a failure. */
  readonly critical: 'yes' | 'no'
  readonly interval: Duration
  readonly sources: readonly MetricSource[]
  /** Fires if at least `of` of the last `samples` values are beyond `milli` thousandths of the replica. */
  readonly threshold?: { readonly milli: number; readonly of: number; readonly samples: number }
}

/** Restricts its paths to the listed readers. If several documents match a path, each must list the reader. */
export interface Readers {
  /** Values, or else changes in the form `/sys/changes/<id>`. The document is then a redaction. */
  readonly paths: readonly Glob[]
  readonly people: readonly Id[]
  readonly groups: readonly Id[]
  /** Lists every member of the cluster, which is everybody who is registered, apart from services with a scope. */
  readonly members?: true
  readonly login?: LoginReaders
}

/** The people who read after a login by OpenID Connect. The state machine only stores this, and no login signs anything. */
export interface LoginReaders {
  readonly issuer: string
  readonly clientId: string
  /** The provider's groups, of which one is enough. */
  readonly groups: readonly string[]
  /** The claim of the ID token that has the groups. Default: `groups`. */
  readonly groupsClaim?: string
}

export interface GenesisNode {
  readonly id: Id
  readonly owner: string
  /** host:port of the peer protocol. */
  readonly address: string
  readonly role: 'voter' | 'learner'
  readonly incarnation: Hex16
  /** SPKI DER in base64. The three keys differ from each other and from every person's key. */
  readonly nodeKey: string
  readonly logKey: string
  readonly cosignerKey: string
}

export interface Genesis {
  readonly format: 1
  readonly name: string
  readonly createdAt: Ms
  readonly featureLevel: number
  /** Each list is sorted by id or name. */
  readonly people: readonly Person[]
  readonly keys: readonly PersonKey[]
  readonly groups: readonly Group[]
  readonly policies: readonly { readonly name: Id; readonly document: PolicyDocument }[]
  readonly schemas: readonly { readonly name: Id; readonly document: SchemaDocument }[]
  readonly nodes: readonly GenesisNode[]
  readonly floor: {
    readonly config: number
    readonly sys: number
    readonly lowRisk: readonly Glob[]
    /** A standing approval can let a pipeline change those paths with one human (feature level 16). */
    readonly lowRiskPipelines?: 'allow'
  }
  readonly coolOff: Duration
  readonly riskTimeout: Duration
  readonly agreementWindow: Duration
  readonly defaults: { readonly open: Duration; readonly use: Duration }
  readonly lifeMax: Duration
  /** Makes the cluster private from its start. Older programs refuse this field, so no older edge serves its values to everybody. */
  readonly readers?: 'members'
  /** The login of a private cluster, until a change alters it. */
  readonly login?: LoginReaders
  readonly limits: {
    readonly openChanges: number
    readonly openChangesPerPerson: number
    readonly revisionsPerChange: number
  }
}

export interface EffectiveRule {
  readonly policy: Id
  readonly rule: Rule
}

/** Changes that a quorum has approved in advance (feature level 16). It has either `choices` or `forms`. */
export interface StandingApproval {
  /** The humans and pipelines that may use it. */
  readonly people: readonly Id[]
  /** The humans of these groups may use it too. */
  readonly groups: readonly Id[]
  readonly until: Ms
  /** The uses by all people together in one day of UTC. */
  readonly perDay: number
  /** `required`: a use has the stages that the rules ask for. */
  readonly stages: 'required' | 'none'
  /** Each use must end by itself within this time. */
  readonly lasts?: Duration
  /** A use writes all paths of one choice, and needs no further approval. */
  readonly choices?: readonly (readonly AllowedValues[])[]
  /** A use writes values of these forms, and needs the approval of one human. */
  readonly forms?: readonly ArtifactForm[]
}

export type AllowedValues = ListedValues | NumberRange | FlagSteps

export interface ListedValues {
  readonly path: Path
  readonly values: readonly Json[]
}

export interface NumberRange {
  readonly path: Path
  readonly min: number
  readonly max: number
  /** `text`: whole numbers as strings, as an environment file has them. */
  readonly type: 'integer' | 'number' | 'text'
}

/** The shares of users that may get a variant of a flag (feature level 19). It is the only item of its choice. */
export interface FlagSteps {
  readonly path: Path
  readonly variant: string
  readonly percents: readonly number[]
}

/** For a setting, `prefix` precedes a tag or a digest. For a deployment target, it is the repository. */
export interface ArtifactForm {
  readonly path: Path
  readonly prefix: string
}
