/** The freezes that hold now or begin soon, for the overview and for the values that they cover. */
import { globMatches, globsOverlap, parsedGlobs, parseGlob } from '../../core/approval/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { FreezeRow, FreezesAnswer } from '../../server/api/status-port/index.js'
import { useAnswer } from '../http.js'
import { Notice } from '../parts/layout.js'
import { Time, useBeat } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { useLive } from '../store.js'

const shownMax = 3
/** A freeze begins and ends without an entry in the log. */
const askAgainMs = 15_000

export function useFreezes(): Readonly<Record<'holding' | 'planned', readonly FreezeRow[]>> {
  const revision = useLive(({ nodeState }) => nodeState?.revision)
  const answer = useAnswer<FreezesAnswer>('/freezes', [revision, useBeat(askAgainMs)].join())
  const { freezes, nowMs } = answer.kind === 'ready' ? answer.value : { freezes: [], nowMs: 0 }
  return {
    holding: freezes.filter(({ from }) => from <= nowMs),
    planned: freezes.filter(({ from }) => from > nowMs),
  }
}

/** A path that ends in `/` is a folder, which is covered if any path in it can be. */
export function covers({ paths }: FreezeRow, path: string): boolean {
  const globs = parsedGlobs(paths)
  if (!path.endsWith('/')) return globs.some((glob) => globMatches(glob, path))
  const folder = parseGlob(`${path}**`)
  return folder !== null && globs.some((glob) => globsOverlap(glob, folder))
}

/** Shows all freezes, or those that cover `path`. */
export function FreezeNotice({ path }: { readonly path?: string }) {
  const { holding, planned } = useFreezes()
  const freezes = [...holding, ...planned].filter((one) => path === undefined || covers(one, path))
  if (freezes.length === 0) return null
  return (
    <Notice tone={freezes.some((one) => holding.includes(one)) ? 'warn' : undefined}>
      <ul class="freezes" aria-label="Freezes">
        {freezes.slice(0, shownMax).map((freeze) => (
          <li key={freeze.id}>
            <strong>
              {holding.includes(freeze) ? (
                'Frozen'
              ) : (
                <>
                  A freeze is planned from <Time ms={freeze.from} isShort />
                </>
              )}{' '}
              until <Time ms={freeze.until} isShort />:
            </strong>{' '}
            <FreezeFacts freeze={freeze} /> <span>{stopsText(freeze)}</span>
          </li>
        ))}
      </ul>
      {freezes.length > shownMax && (
        <p>
          <a href={linkTo(['values'], { prefix: '/sys/freezes/' })}>
            {freezes.length - shownMax} more
          </a>
        </p>
      )}
    </Notice>
  )
}

export function FreezeFacts({ freeze: { id, paths, reason } }: { readonly freeze: FreezeRow }) {
  const more = paths.length > shownMax ? ` and ${paths.length - shownMax} more` : ''
  return (
    <>
      <code>{escapeLine(paths.slice(0, shownMax).join(', '))}</code>
      {more} (
      <a href={linkTo(['value'], { path: `/sys/freezes/${id}` })}>
        <UserText of={reason ?? id} />
      </a>
      ).
    </>
  )
}

const stopped = { ordinary: 'ordinary changes', rollback: 'rollbacks', emergency: 'emergencies' }

function stopsText({ stops = ['ordinary'] }: FreezeRow): string {
  return `It stops ${new Intl.ListFormat('en').format(stops.map((kind) => stopped[kind]))}.`
}
