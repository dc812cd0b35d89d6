/** The pure part of the comparison: one verdict for each setting that is not the same in the files and the cluster. */
import type { DiffView } from '../../../domain/queries/index.js'

export type SyncVerdict =
  /** Only the file has changed since the base. */
  | 'file'
  /** Only the cluster has. */
  | 'cluster'
  | 'both'
  /** There is no base that could say who has changed it. */
  | 'unknown'
  /** The cluster has a temporary value, and the file has the one that will return. */
  | 'returning'

/** A path at which the files and the cluster differ, or may differ. */
export interface FileDivergence {
  /** `after` is the file's value. It is not sealed yet, and must not be shown if it is a secret. */
  readonly item: DiffView
  readonly verdict: SyncVerdict
  /** True for a secret that may or may not be the sealed one. */
  readonly isUncertain: boolean
}

/** The fingerprints of a path's two values. That of a missing value is empty. */
export interface SettingPair {
  readonly file: string
  readonly cluster: string
  /** The fingerprint of the file's value without its types, which a file such as `.env` takes from the cluster. */
  readonly text: string
  readonly isStructured?: boolean
  /** Version 0.6 stored this if the two could not be compared. The pair then only shows a later edit of the file. */
  readonly isUncompared?: true
}

export interface Facts {
  readonly now: SettingPair
  /** Null if the two have differed from the start. */
  readonly base: SettingPair | null
  readonly willReturn: boolean
  /** True if the file may be an export that had the cluster's present value. */
  readonly wasPrinted: boolean
}

export function verdictOf({ now, base, willReturn, wasPrinted }: Facts): SyncVerdict {
  if (willReturn) return 'returning'
  if (base === null || (base.isUncompared && base.text === now.text)) return 'unknown'
  if (base.file === now.file) return 'cluster'
  if (base.cluster === now.cluster) return 'file'
  if (base.text === now.text) return 'cluster'
  return wasPrinted ? 'unknown' : 'both'
}

export const isDrift = ({ verdict, isUncertain }: FileDivergence): boolean =>
  verdict !== 'returning' && !isUncertain
