/** The words of the model. It declares them itself, because it shares nothing with the product. */
import { isDeepStrictEqual } from 'node:util'

export type Json =
  | null
  | boolean
  | number
  | string
  | readonly Json[]
  | { readonly [name: string]: Json }

/** What can be wrong with the form of a sealed value. */
export const misfits = [
  'another path',
  'an unnamed recipient',
  'no encryption',
  'a broken reference',
] as const

export interface Seal {
  /** The public key of the service `vault` for which it was sealed. */
  readonly recipient?: string
  readonly misfit?: (typeof misfits)[number]
}

/** What a path holds. `sealed` is the secret, which only services see. Null is a deletion. */
export type Content = { readonly value: Json } | ({ readonly sealed: Json } & Seal) | null
export type Contents = Readonly<Record<string, Content>>

/** As a plain value, this stands for the fields of the path's ciphertext. */
export const ciphertextAsValue = '(its ciphertext)'

export type RuleKind = 'ordinary' | 'rollback' | 'emergency'
export type Tier = 'low' | 'medium' | 'high'
export type Lines = readonly { readonly count: number; readonly group: string }[]
export type Stages = readonly { share?: number; labels?: object; bake: string }[]

/** The fields of a rule that the model evaluates. */
export interface Rule {
  id: string
  kind?: RuleKind
  paths: readonly string[]
  propose?: { groups: readonly string[]; agents?: string }
  need?: Lines
  veto?: Lines
  distinct?: string
  keys?: string
  risk?: Partial<Record<Tier, { need?: Lines; stages?: Stages }>>
  origins?: readonly { from: string; stood: string; need: Lines }[]
  checks?: readonly { name: string; by: readonly string[] }[]
  ticket?: string | readonly string[]
  windows?: readonly {
    days: readonly string[]
    from: string
    to: string
    zone?: { winter: string }
  }[]
  stages?: Stages
  promote?: { from: string; to: string; stood: string; except?: readonly string[] }
  bake?: { for: string; reports?: object }
  rollback?: { plan: string; by?: Lines; freeze?: string }
  ttl?: string
  weakeningDelay?: string
  ratify?: { need: Lines; within: string }
}

export type Allowed = { readonly path: string } & (
  | { readonly values: readonly Json[] }
  | { readonly min: number; readonly max: number; readonly type: 'integer' | 'number' | 'text' }
  | { readonly variant: string; readonly percents: readonly number[] }
)

export interface Form {
  readonly path: string
  readonly prefix: string
}

/** The document of a standing approval. It has either choices or forms. */
export interface Standing {
  readonly people: readonly string[]
  readonly groups: readonly string[]
  readonly until: number
  readonly perDay: number
  readonly stages: 'required' | 'none'
  readonly lasts?: string
  readonly choices?: readonly (readonly Allowed[])[]
  readonly forms?: readonly Form[]
}

/** Groups at a provider: those that a list of readers names, or those of somebody who has logged in. */
export interface Login {
  readonly issuer: string
  readonly clientId: string
  readonly groupsClaim?: string
  readonly groups: readonly string[]
}

export interface Proposal {
  readonly word: 'propose'
  readonly by: string
  readonly change: number
  readonly kind: string
  readonly set: Contents
  /** The values of its own rollback plan. */
  readonly plan?: Contents
  readonly rollback?: { readonly plan: string; readonly until?: string }
  /** The name of the standing approval that it uses. */
  readonly standing?: string
  /** The time after which it ends by itself. */
  readonly lasts?: string
  readonly target?: number
  readonly dependsOn?: number
  /** The paths that must stay as its author read them. */
  readonly asserts?: readonly string[]
  /** The rollout whose place it takes. */
  readonly replaces?: number
  readonly stages?: Stages
  readonly activate?: string
  readonly schedule?: { readonly notBefore: number }
  readonly ticket?: string
  readonly sponsor?: string
  readonly requestedBy?: readonly string[]
  readonly origin?: { readonly from: string; readonly stood: string; readonly author: string }
}

/** Any other signed message. */
export interface Statement {
  readonly word:
    | 'approve'
    | 'reject'
    | 'revoke'
    | 'ratify'
    | 'withdraw'
    | 'activate'
    | 'rollback'
    | 'comment'
    | 'stage'
    | 'risk'
    | 'check'
    | 'detect'
    | 'tally'
    | 'ack'
  readonly by: string
  readonly change: number
  readonly action?: string
  readonly tier?: Tier
  readonly name?: string
  readonly outcome?: string
  readonly reads?: readonly string[]
  /** A trial names its program, and may name others that have yet to answer. */
  readonly program?: string
  readonly awaits?: readonly string[]
  readonly verdict?: string
  readonly cured?: true
  readonly withoutReports?: number
  readonly node?: string
  /** For a detection: whose units have reported a failure, and whose have run the change well. */
  readonly report?: { readonly by: string; readonly healthy?: readonly string[] }
}

/** One thing that a program reads: a leaf of a file, or a variable. */
export interface Setting {
  /** The path that it comes from. */
  readonly source: string
  readonly format: string
  /** The names from the top of the file down, or the name of the variable. */
  readonly names: readonly string[]
  readonly value: Json
}

export interface Difference {
  /** `position` is that of an old setting, and `rank` that of a new one. */
  readonly what: 'value' | 'type' | 'name' | 'position' | 'rank'
  readonly setting: Setting
  /** It is enough that a layout announced this for what would come to that place. */
  readonly mayBeAnnounced?: 'for any value' | 'for a named value'
}

/** Reports whether what a person saw before signing tells of this difference. */
export type Sheet = (difference: Difference) => boolean

/** Something that the product says it did. The model believes none of it without a reason. */
export interface Deed {
  readonly what:
    | 'activate'
    | 'roll back'
    | 'lapse'
    | 'end'
    | 'widen'
    | 'freeze'
    | 'heal'
    | 'ratify'
    | 'alarm'
    | 'restore'
  readonly change: number
  readonly written: Contents
  readonly stage?: number
  /** The temporary change that is over, because this activation extends it. */
  readonly extended?: number
}

/** One entry of the log. A refused message is left out, so it can justify nothing. */
export interface Entry {
  readonly accepted?: {
    readonly message: Proposal | Statement
    readonly keyId: string
    readonly sheet: Sheet
  }
  readonly tickTo?: number
  readonly restoredBy?: readonly string[]
  readonly deeds: readonly Deed[]
}

export type Objection = readonly [kind: string, why: string]
export type Objections = Iterable<Objection>

export const isSame = (a: unknown, b: unknown): boolean => a === b || isDeepStrictEqual(a, b)
export const isLayout = (path: string): boolean => path.endsWith('/~layout')
export const isSystem = (path: string): boolean => path.startsWith('/sys/')
/** A list of readers redacts a change by naming this path. */
export const pathOfChange = (change: number): string =>
  `/sys/changes/${change.toString(16).padStart(32, '0')}`
export const isChangePath = (path: string): boolean => path.startsWith('/sys/changes/')
export const isSetting = (path: string): boolean =>
  !isSystem(path) && !path.startsWith('/deployments/')
export const isAtOrBelow = (path: string, top: string): boolean => `${path}/`.startsWith(`${top}/`)

export const isLayoutOver = (layout: string, path: string): boolean =>
  isLayout(layout) && isAtOrBelow(path, layout.replace('/~layout', ''))

const unitMs: Readonly<Record<string, number>> = { s: 1e3, m: 6e4, h: 36e5, d: 864e5 }

export function ms(duration = '0s'): number {
  return Number.parseInt(duration) * (unitMs[duration.slice(-1)] ?? NaN)
}

/** Detectors agree if they say the same within this time. */
export const agreementMs = ms('60s')

const patterns = new Map<string, RegExp>()

/** `*` matches within a segment, and `**` any number of segments. */
export function matches(globs: readonly string[], path: string): boolean {
  return globs.some((glob) => {
    if (!patterns.has(glob)) {
      const text = glob
        .replaceAll('.', '\\.')
        .replace(/\/\*\*|\*/g, (star) => (star === '*' ? '[^/]*' : '(/.*)?'))
      patterns.set(glob, new RegExp(`^${text}$`))
    }
    return patterns.get(glob)?.test(path)
  })
}
