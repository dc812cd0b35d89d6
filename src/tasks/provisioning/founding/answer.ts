/** What the founder of a cluster answers to a person or a node that joins it. */
import type { Json } from '../../../core/signing/index.js'
import type { FoundingFiles } from './public-files.js'

export type FoundingAnswer =
  | { readonly state: 'waiting'; readonly remainingMs: number }
  | { readonly state: 'refused'; readonly reason: string }
  | { readonly state: 'created'; readonly files: FoundingFiles; readonly enrolment?: Json }
