import { timingText } from '../../domain/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { Notice } from '../parts/layout.js'

/** Says when the change can take effect. */
export function Timing({ change }: { readonly change: ChangeView }) {
  const text = timingText(change)
  return text === undefined ? null : <Notice>{text}</Notice>
}
