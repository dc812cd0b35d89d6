/** The figures of the comparison. */
import type { PeerName } from './peers.js'

/** Larger is better for a rate, smaller for everything else. */
export type Sense = 'rate' | 'cost'

export interface FigureKind {
  readonly name: string
  readonly unit: '/s' | 'ms' | 'MiB'
  readonly sense: Sense
}

export const clientCounts = [1, 16, 64, 256] as const
export const losses = ['killed', 'frozen'] as const

export const figureKinds = {
  firstWrites: kind('writes/s after a start, 64 clients', '/s', 'rate'),
  writes: (clients: number) => kind(`writes/s, ${clients} client(s)`, '/s', 'rate'),
  writeLatency: (clients: number) => kind(`write p50, ${clients} client(s)`, 'ms', 'cost'),
  writeCpu: kind('processor time of a write, busiest member', 'ms', 'cost'),
  stream: kind('writes/s, one stream (peer: its best rate)', '/s', 'rate'),
  reads: (clients: number) => kind(`reads/s, ${clients} client(s)`, '/s', 'rate'),
  singleReads: (clients: number) => kind(`single-call reads/s, ${clients} client(s)`, '/s', 'rate'),
  watch: kind('write to watcher, p50', 'ms', 'cost'),
  memory: kind('memory of a member', 'MiB', 'cost'),
  anonymousMemory: kind('memory of a member without mapped files', 'MiB', 'cost'),
  restingMemory: kind('memory at rest without mapped files', 'MiB', 'cost'),
  disk: kind('disk of a member', 'MiB', 'cost'),
  failover: (loss: (typeof losses)[number]) =>
    kind(`leader ${loss} to next write, median`, 'ms', 'cost'),
  restartFollower: kind('restart of a follower until it is current', 'ms', 'cost'),
  restartAll: kind('restart of all until a write', 'ms', 'cost'),
}

/** Each system has a value for each round, or none if it was not measured. */
export type Figure = FigureKind & Readonly<Record<PeerName | 'countersign', number[]>>

function kind(name: string, unit: FigureKind['unit'], sense: Sense): FigureKind {
  return { name, unit, sense }
}

/** Returns how many times better this build is, by round. A round in which either system failed gives no ratio. */
export function ratiosOf(figure: Figure, peer: PeerName): readonly number[] {
  const { sense, countersign } = figure
  return figure[peer]
    .map((theirs, at) => {
      const ours = countersign[at] ?? Number.NaN
      return sense === 'rate' ? ours / theirs : theirs / ours
    })
    .filter((ratio) => Number.isFinite(ratio))
}
