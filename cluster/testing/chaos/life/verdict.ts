/** Holds one reader against what a phase expects of it. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Reader } from './reader.js'

export type Expectation =
  /** It has this value, and its log does not say otherwise. */
  | { readonly value: number }
  /** Its log says that it cannot follow the cluster, with this next step. */
  | { readonly step: RegExp; readonly withinMs?: number }

export interface Verdict {
  readonly holds: boolean
  readonly text: string
}

const goalMs = 10_000
/** Watching goes on after the goal, to tell a late reader from a lost one. */
const patienceMs = 30_000
const pollMs = 100
/** A reader may refer to its edge, whose own log must then name the step. */
const seeTheEdge = /The edge at \S+ is stale itself/

export async function checkReader(reader: Reader, expected: Expectation): Promise<Verdict> {
  const startedAt = performance.now()
  const withinMs = 'step' in expected ? (expected.withinMs ?? goalMs) : goalMs
  while (reader.isRunning) {
    const shown = await fulfilment(reader, expected)
    const ms = performance.now() - startedAt
    if (shown !== undefined && (await reader.isProbeAsLogged())) {
      return { holds: ms <= withinMs, text: `${shown} ${(ms / 1000).toFixed(1)}`.trim() }
    }
    if (ms > patienceMs) {
      const said = reader.complaints.map(({ code }) => code).join(', ') || 'nothing'
      const state = `has ${await reader.value()}, says ${said}`
      return { holds: false, text: shown === undefined ? state : '/readyz differs from the log' }
    }
    await delay(pollMs)
  }
  return { holds: false, text: 'has ended' }
}

/** Returns the code that the reader has named, an empty text if it has the value, or undefined. */
async function fulfilment(reader: Reader, expected: Expectation): Promise<string | undefined> {
  if ('step' in expected)
    return reader.complaints.find(({ line }) => expected.step.test(line) || seeTheEdge.test(line))
      ?.code
  return (await reader.value()) === expected.value && reader.complaints.length === 0
    ? ''
    : undefined
}
