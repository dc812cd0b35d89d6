/** Marks the use of a standing approval, and a change that ends by itself. */
import { endText } from '../../domain/changes/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { EndView } from '../../domain/queries/index.js'
import { linkTo } from '../routes.js'
import { ageText } from './moments.js'
import { useNow } from './time.js'

export function EndTag({ end }: { readonly end: EndView | null | undefined }) {
  const text = useNow((nowMs) =>
    end?.state === 'planned' || end?.state === 'running'
      ? endText(end, (ms) => (ms > nowMs ? ageText(ms, nowMs) : 'now'))
      : null,
  )
  return text === null ? null : <span class="tag">{text}</span>
}

export function UnderStanding({ name }: { readonly name: string }) {
  return (
    <>
      under the standing approval <a href={linkTo(['standing'], { q: name })}>{escapeLine(name)}</a>
    </>
  )
}
