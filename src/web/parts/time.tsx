import { useEffect, useState } from 'preact/hooks'
import { createState } from '../state.js'
import { ageText, clockText, dayText, dueText, momentText, secondsText } from './moments.js'

const ticks = createState(0)
if (typeof document !== 'undefined') setInterval(() => ticks.set(ticks.get() + 1), 5000)

/** Applies `select` to the current time, and rerenders only when the result changes. Select a string or a boolean. */
export function useNow<T>(select: (nowMs: number) => T): T {
  return ticks.use(() => select(Date.now()))
}

/** Returns a counter that rises at this interval while the tab is visible, to trigger refreshes. Null stops it. */
export function useBeat(everyMs: number | null): number {
  const [beat, setBeat] = useState(0)
  useEffect(() => {
    if (everyMs === null) return undefined
    const timer = setInterval(() => {
      if (!document.hidden) setBeat((count) => count + 1)
    }, everyMs)
    return () => {
      clearInterval(timer)
    }
  }, [everyMs])
  return beat
}

/** Shows `5 min ago` or `in 3 h`, and keeps it current. A tap or the tooltip gives the exact time. */
export function Age({ ms }: { readonly ms: number }) {
  return <Moment ms={ms} text={useNow((nowMs) => ageText(ms, nowMs))} />
}

/** Like `Age`, for what the nodes still wait for. Their clock lags a little, so it is never said to be past. */
export function Upcoming({ ms }: { readonly ms: number }) {
  return <Moment ms={ms} text={useNow((nowMs) => dueText(ms, nowMs))} />
}

/** Shows a time of day: `09:39:07` for today, or `09:39` if `isShort`. Other days look like `3 Mar, 09:39`. */
export function Time({ ms, isShort = false }: { readonly ms: number; readonly isShort?: boolean }) {
  const text = useNow((nowMs) => {
    if (dayText(ms) !== dayText(nowMs)) return `${dayText(ms, nowMs)}, ${clockText(ms)}`
    return isShort ? clockText(ms) : secondsText(ms)
  })
  return <Moment ms={ms} text={text} />
}

function Moment({ ms, text }: { readonly ms: number; readonly text: string }) {
  const [isExact, setExact] = useState(false)
  if (ms === 0) return <span class="quiet">not set yet</span>
  // A phone shows no tooltip. Within a control, the tap is meant for that.
  const toggle = ({ target }: MouseEvent): void => {
    if (target instanceof Element && target.closest('a, button, summary') === null)
      setExact(!isExact)
  }
  return (
    <time dateTime={new Date(ms).toISOString()} title={momentText(ms)} onClick={toggle}>
      {isExact ? momentText(ms) : text}
    </time>
  )
}

/** `70 ms`, `4.2 s`, `3 min`, `5 h`, `2 d`. */
export function duration(ms: number): string {
  if (ms < 1000) return `${Math.round(ms)} ms`
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)} s`
  if (ms < 3_600_000) return `${Math.round(ms / 60_000)} min`
  if (ms < 172_800_000) return `${Math.round(ms / 3_600_000)} h`
  return `${Math.round(ms / 86_400_000)} d`
}
