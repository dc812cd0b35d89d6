/** Writes to stdout and stderr, and notices output that is lost (docs/reference/processes.md#output-that-cannot-be-written). */
import { fstatSync, writeFileSync } from 'node:fs'
import { CountersignError, messageOf, systemCodeOf } from './errors.js'

export interface TextSink {
  write(text: string): void
  readonly isTerminal: boolean
  /** Width of the terminal in columns; 80 when unknown. */
  readonly columns: number
  /** Bytes written but not yet consumed by a slow reader. */
  readonly waitingBytes?: number
}

type StreamName = 'stdout' | 'stderr'

export class StandardStreams {
  readonly stdout = this.#sinkOf('stdout')
  readonly stderr = this.#sinkOf('stderr')
  readonly #onStdoutFailed: () => void
  #loss: CountersignError | undefined

  /** `onStdoutFailed` is called for each failed write, also if the reader has merely had enough. */
  constructor(onStdoutFailed: () => void = () => undefined) {
    this.#onStdoutFailed = onStdoutFailed
  }

  /** The first loss of output, as OUTPUT_FAILED. For a pipe, it is known only after `flush`. */
  get loss(): CountersignError | undefined {
    return this.#loss
  }

  async flush(): Promise<void> {
    for (const stream of [process.stdout, process.stderr]) {
      await new Promise((resolve) => stream.write('', resolve))
    }
  }

  #sinkOf(name: StreamName): TextSink {
    const stream = process[name]
    const kind = fstatSync(stream.fd)
    const isFile = !stream.isTTY && (kind.isFile() || kind.isCharacterDevice())
    const written = (error?: unknown): void => {
      if (error !== undefined && error !== null) this.#failed(name, error)
    }
    // Each write reports its own error. Without a listener, the same error would also crash the process.
    stream.on('error', () => undefined)
    return {
      write(text) {
        if (text === '') return
        if (isFile) written(writeWhole(stream.fd, text))
        else stream.write(text, written)
      },
      isTerminal: stream.isTTY,
      get waitingBytes() {
        return stream.writableLength
      },
      // A getter, because the window can be resized. A terminal without a size reports 0.
      get columns() {
        return stream.isTTY && stream.columns > 0 ? stream.columns : 80
      },
    }
  }

  #failed(name: StreamName, error: unknown): void {
    // A reader that leaves, as in `countersign list | head`, wants no more. Its own exit code says if it has failed.
    if (!readerLeft.has(systemCodeOf(error) ?? '')) {
      const message = `The output to ${name} cannot be written: ${messageOf(error)}`
      this.#loss ??= new CountersignError('OUTPUT_FAILED', message, { cause: error })
    }
    if (name === 'stdout') this.#onStdoutFailed()
  }
}

/** Some parents connect their children by sockets instead of pipes. */
const readerLeft: ReadonlySet<string> = new Set(['EPIPE', 'ECONNRESET'])

/** Returns the error, if any. Node's stream for a file would drop the rest of a text that a full disk cuts short. */
function writeWhole(descriptor: number, text: string): unknown {
  try {
    writeFileSync(descriptor, text)
    return undefined
  } catch (thrown) {
    return thrown
  }
}
