import { setTimeout as pause } from 'node:timers/promises'
import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { CountersignError } from '../../base/errors.js'
import { readChange } from '../../client/changes/index.js'
import { parseTime } from '../../base/time-text.js'
import { plainJson } from '../present/plain-json.js'
import { wholeChangeLines } from '../present/change-sheet.js'
import type { Session } from '../session.js'
import { ClusterWatch, snapshotJson } from './cluster-watch.js'
import { drawTop, printedLines, shownChanges } from './draw.js'
import { firstView, press, type Key } from './view.js'

interface Options {
  readonly every: string
  readonly once?: boolean
}

export function define(command: Command, open: OpenSession): void {
  command
    .option('--every <time>', 'refresh interval', '1s')
    .option('--once', 'print once and exit (the default if the output is not a terminal)')
    .addHelpText('after', remarks)
    .action(async ({ every, once = false }: Options) => {
      const session = open()
      const { output, environment } = session
      const everyMs = parseTime(every)
      environment.runAs('stream')
      const { stop, done } = session.abortOnInterrupt()
      const running = { everyMs, signal: stop.signal }
      try {
        const watch = await watchOf(session, running)
        const isLive =
          environment.stdout.isTerminal && environment.stdinIsTerminal && !once && !output.json
        if (isLive) await show(session, watch, { ...running, end: () => stop.abort() })
        else await print(session, watch, { ...running, isOnce: once || !output.json })
      } finally {
        done()
        stop.abort()
      }
    })
}

const remarks = `
With --json it prints one line per refresh, or a single line with --once.
Rates are averages over the last ten seconds.`

interface Running {
  readonly everyMs: number
  readonly signal: AbortSignal
}

async function watchOf(session: Session, running: Running): Promise<ClusterWatch> {
  const client = await session.client()
  const { nodes } = await session.cluster()
  const names = new Map(nodes.map((node) => [node.client, node.id]))
  const nameOf = (address: string) => names.get(address) ?? address
  const watch = new ClusterWatch({ client, nameOf, ...running })
  session.output.progress('asking every node ...')
  await watch.start()
  if (watch.failure !== null) throw watch.failure
  return watch
}

async function print(
  { output, environment }: Session,
  watch: ClusterWatch,
  { everyMs, signal, isOnce }: Running & { readonly isOnce: boolean },
): Promise<void> {
  // Take a first sample, because a rate needs two.
  watch.snapshot()
  for (;;) {
    await pause(everyMs, undefined, { signal }).catch(() => undefined)
    if (signal.aborted) return
    const snapshot = watch.snapshot()
    const viewport = { columns: output.columns, style: output.style, nowMs: environment.wallMs() }
    output.result(plainJson(snapshotJson(snapshot)) as object, () =>
      printedLines(snapshot, firstView, viewport),
    )
    if (isOnce) return
  }
}

async function show(
  session: Session,
  watch: ClusterWatch,
  { everyMs, signal, end }: Running & { readonly end: () => void },
): Promise<void> {
  const { environment, output } = session
  let view = firstView
  let snapshot = watch.snapshot()
  const screen = await environment.openScreen({ pressed, cleared: draw, interrupted: end })
  try {
    while (!signal.aborted) {
      snapshot = watch.snapshot()
      draw()
      await pause(everyMs, undefined, { signal }).catch(() => undefined)
    }
  } finally {
    screen.close()
  }

  function draw(): void {
    const viewport = { ...screen.size(), style: output.style, nowMs: environment.wallMs() }
    screen.draw(drawTop(snapshot, view, viewport))
  }

  function pressed(key: Key): void {
    const ids = shownChanges(snapshot, view).map(({ summary }) => summary.changeId)
    const { action, ...next } = press(view, key, { ids, pageRows: screen.size().rows - 1 })
    view = next.view
    const chosen = ids.find((id) => id === view.selected) ?? ids[0]
    if (action === 'quit') end()
    else if (action === 'open' && chosen !== undefined) void openPage(chosen)
    draw()
  }

  async function openPage(changeId: string): Promise<void> {
    view = { ...view, selected: changeId, page: ['reading ...'], scrolled: 0 }
    const lines = await changePage(session, changeId)
    if (view.page === null || view.selected !== changeId) return
    view = { ...view, page: lines }
    draw()
  }
}

async function changePage(session: Session, changeId: string): Promise<readonly string[]> {
  const { output, environment } = session
  try {
    const found = await readChange(session, await session.client(), changeId, { local: true })
    return wholeChangeLines(found, {
      style: output.style,
      nowMs: environment.wallMs(),
      detail: 'whole',
    })
  } catch (thrown) {
    const { code, message } = CountersignError.from(thrown)
    return [output.style.red(code), message]
  }
}
