/**
 * The output of a node's log lines. A full disk, a stalled reader or a closed pipe loses lines but never stops the
 * node. The number of lost lines is logged as soon as writing works again.
 *
 * Lines are written immediately, because the last one before an exit matters most. Only a pipe with a slow reader
 * buffers them, in bounded memory.
 */
import { fstatSync, writeSync } from 'node:fs'
import { Socket } from 'node:net'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { pino, type Logger } from 'pino'
import type { NodeConfig } from '../node/config/index.js'

/** The buffer for a slow reader. */
const waitingBytesMax = 1024 * 1024
/** How long the process waits at exit for a slow reader. */
const lastLinesMs = 1000

/** `isBrief` is for a person who watches. It has no effect if the configuration asks for another log than the default. */
export function createLogger(
  config: NodeConfig,
  isBrief = false,
): {
  readonly log: Logger
  readonly output: LogOutput
} {
  const { level, pretty } = config.log
  const options = {
    level,
    base: { node: config.nodeId },
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
  }
  const filters = isBrief && level === 'info' && !pretty
  const lineOf = pretty || filters ? prettyLine : (line: string) => line
  const output = new LogOutput(linesTo(1), (lost) =>
    lineOf(
      `${JSON.stringify({
        level: 'warn',
        time: new Date().toISOString(),
        node: config.nodeId,
        lost,
        msg: 'log lines were lost: the output could not be written',
      })}\n`,
    ),
  )
  const log = pino(options, {
    write: (line) => {
      if (!filters || isNews(line)) output.write(lineOf(line))
    },
  })
  return { log, output }
}

/** A person who watches a node needs to know that it runs, that it stops, and what goes wrong. */
export function isNews(line: string): boolean {
  const { level, msg } = JSON.parse(line) as Record<string, unknown>
  return level !== 'info' || msg === 'serving' || msg === 'stopping'
}

/** Formats a JSON log line for people: time, level, node, message, fields. */
function prettyLine(line: string): string {
  const { time, level, node, msg, ...facts } = JSON.parse(line) as Record<string, unknown>
  const rest = Object.entries(facts).map(([name, value]) => `${name}=${JSON.stringify(value)}`)
  const words = [time, String(level).toUpperCase().padEnd(5), node, msg, ...rest]
  return `${words.join(' ')}\n`
}

interface LineSink {
  /** Writes a whole line. Returns false if the line is lost. */
  write(line: string): boolean
  /** Resolves once the buffered lines are written or the wait for the reader has timed out. */
  close(): Promise<void>
}

export class LogOutput {
  readonly #sink: LineSink
  readonly #lostText: (count: number) => string
  #lost = 0
  #lostInAll = 0

  /** `lostText` builds the line that reports how many lines were lost before it. */
  constructor(sink: LineSink, lostText: (count: number) => string) {
    this.#sink = sink
    this.#lostText = lostText
  }

  get lost(): number {
    return this.#lostInAll
  }

  readonly write = (line: string): void => {
    if (this.#lost > 0 && this.#sink.write(this.#lostText(this.#lost))) this.#lost = 0
    if (this.#lost === 0 && this.#sink.write(line)) return
    this.#lost += 1
    this.#lostInAll += 1
  }

  close(): Promise<void> {
    return this.#sink.close()
  }
}

/** Returns a sink for an open file descriptor, such as 1 for stdout. */
export function linesTo(fd: number): LineSink {
  const kind = fstatSync(fd)
  return kind.isFIFO() || kind.isSocket() ? linesToReader(fd) : linesToFile(fd)
}

function linesToFile(fd: number): LineSink {
  /** True after a partial write, as on a full disk. The next line then starts with a line break. */
  let isWithinLine = false
  return {
    write: (line) => {
      let rest = Buffer.from(isWithinLine ? `\n${line}` : line)
      try {
        while (rest.length > 0) {
          rest = rest.subarray(writeSync(fd, rest))
          isWithinLine = true
        }
        isWithinLine = false
        return true
      } catch {
        return false
      }
    },
    close: () => Promise.resolve(),
  }
}

function linesToReader(fd: number): LineSink {
  const socket = new Socket({ fd, readable: false, writable: true })
  let isClosed = false
  socket.on('error', () => {
    isClosed = true
  })
  // The log must not keep the process alive.
  socket.unref()
  return {
    write: (line) => {
      if (isClosed || socket.writableLength + line.length > waitingBytesMax) return false
      socket.write(line)
      return true
    },
    close: async () => {
      if (socket.writableLength > 0 && !isClosed) {
        await Promise.race([once(socket, 'drain').catch(() => undefined), setTimeout(lastLinesMs)])
      }
      socket.destroy()
    },
  }
}
