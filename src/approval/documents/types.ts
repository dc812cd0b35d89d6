/**
 * The documents that approval goes by, as they stand below `/sys/`, and genesis. The type of a document that it only
 * stores stands in the file of its kind.
 */
import type { Authenticator, Json, KeyAlgorithm } from '../../signing/index.js'
import type { Duration, Glob, Hex16, Hex32, Id, Ms, Path } from '../types.js'

export type PersonKind = 'human' | 'agent' | 'service'

export interface Person {
  readonly id: Id
  readonly kind: PersonKind
  readonly displayName: string
  readonly status: 'active' | 'suspended' | 'removed'
  readonly sponsor?: Id
  readonly node?: Id
  readonly scope?: readonly Glob[]
  readonly quota?: { readonly open: number; readonly perDay: number }
  /** A human's accounts in other systems, such as `github:bob`. */
  readonly accounts?: readonly string[]
}

export type KeyUse = 'propose' | 'approve' | 'detect' | 'analyse'

export interface PersonKey {
  readonly keyId: Hex32
  readonly person: Id
  readonly algorithm: KeyAlgorithm
  /** SPKI DER in standard base64. */
  readonly publicKey: string
  /** Of a passkey or security key (feature level 10). */
  readonly authenticator?: Authenticator
  readonly uses: readonly KeyUse[]
  /** An `ack` by the key itself, as a DSSE JSON envelope: possession. Absent for genesis keys. */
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
  readonly risk?: {
    readonly medium?: { readonly need: readonly Line[] }
    readonly high?: { readonly need: readonly Line[] }
  }
  readonly windows?: readonly Window[]
  readonly open?: Duration
  readonly use?: Duration
  readonly weakeningDelay?: Duration
  readonly bake?: { readonly for: Duration; readonly watch?: readonly Id[] }
  readonly rollback?:
    | { readonly plan: 'none' }
    | { readonly plan: 'inverse'; readonly by: readonly Line[]; readonly freeze?: Duration }
  readonly ttl?: Duration
  readonly ratify?: {
    readonly need: readonly Line[]
    readonly within: Duration
    readonly else: 'inverse'
  }
  /** The first one that fits the change counts (feature level 8). */
  readonly origins?: readonly RuleOrigin[]
  /** Every approval of a change under this rule needs a key that cannot be copied (feature level 10). */
  readonly keys?: 'device-bound'
}

/** What a rule asks for instead of `need` when the change comes proven from another cluster. */
export interface RuleOrigin {
  readonly from: Id
  readonly stood: Duration
  readonly need: readonly Line[]
}

export interface PolicyDocument {
  readonly format: 1
  readonly rules: readonly Rule[]
}

/** What the values below its globs must be like. */
export interface SchemaDocument {
  readonly paths: readonly Glob[]
  readonly schema: ValueSchema
}

export type JsonType = 'array' | 'boolean' | 'integer' | 'null' | 'number' | 'object' | 'string'

/** The part of JSON Schema that every node judges in the same way (docs/policies.md#schemas). */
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
      /** Ours: what to write instead of a deprecated name. */
      readonly 'x-replaced-by'?: string
      readonly $defs?: NamedSchemas
      readonly definitions?: NamedSchemas
      /** `#/$defs/<name>` or `#/definitions/<name>` */
      readonly $ref?: string
      readonly type?: JsonType | readonly JsonType[]
      readonly enum?: readonly Json[]
      readonly const?: Json
      readonly minimum?: number
      readonly maximum?: number
      readonly exclusiveMinimum?: number
      readonly exclusiveMaximum?: number
      readonly minLength?: number
      readonly maxLength?: number
      readonly minItems?: number
      readonly maxItems?: number
      readonly uniqueItems?: boolean
      readonly items?: ValueSchema
      readonly minProperties?: number
      readonly maxProperties?: number
      readonly required?: readonly string[]
      readonly properties?: NamedSchemas
      readonly additionalProperties?: ValueSchema
      readonly propertyNames?: ValueSchema
      readonly allOf?: readonly ValueSchema[]
      readonly anyOf?: readonly ValueSchema[]
      readonly oneOf?: readonly ValueSchema[]
      readonly not?: ValueSchema
      readonly if?: ValueSchema
      readonly then?: ValueSchema
      readonly else?: ValueSchema
    }

export type NamedSchemas = Readonly<Record<string, ValueSchema>>

/** A number, or the path of the configuration where it stands. */
export type Amount = number | Path

export interface ServiceCall {
  readonly service: Id
  readonly timeoutMs: Amount
  /** After the first try. */
  readonly retries: Amount
  /** Calls for each thousand requests. */
  readonly milliCalls: number
  /** Calls that may be under way at once. */
  readonly pool?: Amount
}

/** What the analysis of changes knows of a service. */
export interface Service {
  readonly name: Id
  readonly reads: readonly Glob[]
  /** Values that cannot go back, such as the version of a schema that it migrates to. */
  readonly oneWay?: readonly Glob[]
  readonly calls: readonly ServiceCall[]
  readonly capacity?: {
    /** Requests that it works on at once, over all instances. */
    readonly servers: Amount
    /** Its own work, without waiting for others. */
    readonly microsPerRequest: Amount
  }
  /** That reach it from outside of the services described, in thousandths. */
  readonly milliRequestsPerSecond?: Amount
  readonly signals?: readonly Id[]
  /** Of age (`age1...`): values are sealed for it, and the service alone opens them. */
  readonly recipient?: string
}

/** One way to the value of a signal. Each node goes it by itself. */
export interface SignalSource {
  readonly id: Id
  readonly kind: 'prometheus' | 'push' | 'otlp'
  /** In PromQL; of `otlp` a metric with its attributes. */
  readonly query?: string
  /** Services that may post; nobody else may. */
  readonly posters?: readonly Id[]
  /** It tells its samples apart by who measured them (feature level 7). */
  readonly units?: SourceUnits
}

/** One process or host, by the name with which it reads the configuration. */
export interface SourceUnits {
  /** What makes one value of the signal out of those of all units. */
  readonly total: 'sum' | 'mean' | 'max' | 'min'
  /** The label or attribute that names the unit; what is posted says it itself. */
  readonly by?: string
}

/** What can be watched while a change bakes. */
export interface Signal {
  readonly name: Id
  readonly unit: string
  /** Which way is bad. */
  readonly direction: 'up' | 'down' | 'either'
  /** `yes`: to hear nothing is as bad as to hear of a failure. */
  readonly critical: 'yes' | 'no'
  /** Between two samples. */
  readonly interval: Duration
  readonly sources: readonly SignalSource[]
  /** Beyond `milli` thousandths of the unit in `of` of the last `samples`. */
  readonly threshold?: { readonly milli: number; readonly of: number; readonly samples: number }
}

/** Closes its paths to all whom it does not name; of several, each has to name the reader. */
export interface Readers {
  readonly paths: readonly Glob[]
  readonly people: readonly Id[]
  readonly groups: readonly Id[]
}

export interface GenesisNode {
  readonly id: Id
  readonly owner: string
  /** host:port of the peer protocol. */
  readonly address: string
  readonly role: 'voter' | 'learner'
  readonly incarnation: Hex16
  /** SPKI DER in base64, all three different and none a person's. */
  readonly nodeKey: string
  readonly logKey: string
  readonly cosignerKey: string
}

export interface Genesis {
  readonly format: 1
  readonly name: string
  readonly createdAt: Ms
  readonly featureLevel: number
  /** Documents by id or name, sorted by it. */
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
  }
  readonly coolOff: Duration
  readonly riskTimeout: Duration
  readonly agreementWindow: Duration
  readonly defaults: { readonly open: Duration; readonly use: Duration }
  readonly lifeMax: Duration
  readonly limits: {
    readonly openChanges: number
    readonly openChangesPerPerson: number
    readonly revisionsPerChange: number
  }
}

/** A rule that binds a change, with the policy that holds it. */
export interface EffectiveRule {
  readonly policy: Id
  readonly rule: Rule
}
