import { momentText } from './text.js'

const clock = new Intl.DateTimeFormat([], {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
})
const day = new Intl.DateTimeFormat([], { day: 'numeric', month: 'short' })

/** A moment, short: today by the clock, else by the day. The whole of it is in the title. */
export function Time({ ms }: { readonly ms: number }) {
  if (ms === 0) return <span class="quiet">not set yet</span>
  const moment = new Date(ms)
  const isToday = moment.toDateString() === new Date().toDateString()
  return (
    <time dateTime={moment.toISOString()} title={momentText(ms)}>
      {isToday
        ? clock.format(moment)
        : `${day.format(moment)}, ${clock.format(moment).slice(0, 5)}`}
    </time>
  )
}

/** `70 ms`, `4.2 s`, `3 min`, `5 h`, `2 d`. */
export function duration(ms: number): string {
  if (ms < 1000) return `${String(Math.round(ms))} ms`
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)} s`
  if (ms < 3_600_000) return `${String(Math.round(ms / 60_000))} min`
  if (ms < 172_800_000) return `${String(Math.round(ms / 3_600_000))} h`
  return `${String(Math.round(ms / 86_400_000))} d`
}
