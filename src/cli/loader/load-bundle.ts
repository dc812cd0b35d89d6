/**
 * Runs a program of the bundle as `require` would, but with the code that V8 compiled in earlier runs. Node's own
 * compile cache needs version 22 and omits lazily compiled functions, which are the majority.
 */
import { isAscii } from 'node:buffer'
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { createRequire } from 'node:module'
import path from 'node:path'
import { cachedDataVersionTag } from 'node:v8'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'
import { onWorkDone } from '../../base/work-done.js'
import { CodeCache } from './code-cache.js'

interface Chunk {
  readonly exports: object
  readonly script: Script
  readonly checksum: number
  readonly variant: string
  /** The jobs (kinds of run, such as one command) whose compiled functions are in the cache. */
  jobs: readonly string[]
}

type ChunkCode = (
  exports: object,
  require: (name: string) => unknown,
  module: { readonly exports: object },
  file: string,
  folder: string,
) => void

/** Pass `job`, the name of this kind of run, if loading does all the work. Other programs call `workDone`. */
export function loadBundle(file: string, job?: string): void {
  if (!isCacheWanted()) {
    createRequire(file)(file)
    return
  }
  const bundle = new Bundle(file, ownCaches.find((name) => name === process.argv[2]) ?? sharedCache)
  bundle.load(path.basename(file))
  if (job !== undefined) bundle.keep(job)
}

/** Returns a function that loads an entry of the library beside `file`, or null if `require` must do that. */
export function libraryLoader(file: string): ((name: string) => object) | null {
  // A script would run outside the sandbox of a test runner, and other runtimes only imitate Node's V8.
  const isPlainNode = Script instanceof Function && !('Bun' in globalThis || 'Deno' in globalThis)
  if (!isPlainNode || !isCacheWanted()) return null
  const bundle = new Bundle(file, 'library')
  return (name) => {
    const exports = bundle.load(name)
    bundle.keep(name)
    return exports
  }
}

/** Source maps and coverage work only for files that Node loaded itself. Node 22.0 has no `crc32`. */
function isCacheWanted(): boolean {
  const { NODE_DISABLE_COMPILE_CACHE: off, NODE_V8_COVERAGE: coverage } = process.env
  return !off && !coverage && !process.sourceMapsEnabled && typeof crc32 === 'function'
}

/** A run loads every function in its cache. So the commands whose start matters most do not share one. */
const ownCaches = ['node', 'exec', 'get', 'propose', 'approve']
const sharedCache = 'command'

/** Compiled code is valid for one V8 version and one set of flags. A node changes some flags at run time. */
function variantNow(use: string): string {
  return `${use}-${process.version}-${process.arch}-${cachedDataVersionTag().toString(16)}`
}

/** Joining the three parts as strings would copy a large chunk once more, into V8's heap. */
function readAsFunction(file: string): Buffer {
  const head = '(function (exports, require, module, __filename, __dirname) {\n'
  const tail = '\n})'
  const descriptor = openSync(file, 'r')
  try {
    const end = head.length + fstatSync(descriptor).size
    const bytes = Buffer.allocUnsafe(end + tail.length)
    let at = bytes.write(head)
    for (let count = -1; count !== 0 && at < end; at += count) {
      count = readSync(descriptor, bytes, at, end - at, null)
    }
    return bytes.subarray(0, at + bytes.write(tail, at))
  } finally {
    closeSync(descriptor)
  }
}

class Bundle {
  readonly #folder: string
  readonly #use: string
  readonly #cache: CodeCache
  readonly #requireOther: (name: string) => unknown
  readonly #chunks = new Map<string, Chunk>()
  /** This script is older than every chunk and never runs, so V8 discards its code first. See `#hasLostCode`. */
  readonly #canary = new Script('1')

  constructor(file: string, use: string) {
    this.#use = use
    this.#folder = path.dirname(file)
    this.#cache = new CodeCache(this.#folder)
    this.#requireOther = createRequire(file)
    onWorkDone((job) => {
      this.keep(job)
    })
  }

  load(name: string): object {
    const loaded = this.#chunks.get(name)
    if (loaded !== undefined) return loaded.exports
    const chunk = this.#compile(name)
    const { exports, script } = chunk
    // Register the chunk before it runs, because chunks may require each other.
    this.#chunks.set(name, chunk)
    try {
      const run = script.runInThisContext() as ChunkCode
      run(exports, this.#require, { exports }, path.join(this.#folder, name), this.#folder)
    } catch (thrown) {
      this.#chunks.delete(name)
      throw thrown
    }
    return exports
  }

  /** Adds the functions of this job to the cache, unless an earlier run has. */
  keep(job: string): void {
    const variant = variantNow(this.#use)
    for (const [name, chunk] of this.#chunks) {
      if (chunk.variant !== variant || chunk.jobs.includes(job)) continue
      if (this.#hasLostCode()) return
      chunk.jobs = [...chunk.jobs, job]
      this.#cache.write(`${name}.${variant}`, chunk.checksum, () => ({
        jobs: chunk.jobs,
        data: chunk.script.createCachedData(),
      }))
    }
  }

  /**
   * V8 discards code that has not run for a while. After a long run, that is all the code of the start. Saving the
   * cache then would slow down other commands for good (docs/decisions/074-one-package.md). V8 has no call that says
   * whether it has discarded code, so this compares the canary's compiled size with that of a fresh script.
   */
  #hasLostCode(): boolean {
    return this.#canary.createCachedData().length < new Script('2').createCachedData().length
  }

  readonly #require = (name: string): unknown =>
    /^\.\/[^/]+\.cjs$/.test(name) ? this.load(name.slice(2)) : this.#requireOther(name)

  #compile(name: string): Chunk {
    const filename = path.join(this.#folder, name)
    const source = readAsFunction(filename)
    const checksum = crc32(source)
    const variant = variantNow(this.#use)
    const read = (use: string) => this.#cache.read(`${name}.${variantNow(use)}`, checksum)
    // The owner of the installation may never have run this command.
    const cached = read(this.#use) ?? (this.#cache.isWritable() ? null : read(sharedCache))
    const text = source.toString(isAscii(source) ? 'latin1' : 'utf8')
    const script = new Script(text, {
      filename,
      lineOffset: -1,
      ...(cached && { cachedData: cached.data }),
    })
    const jobs = cached === null || script.cachedDataRejected === true ? [] : cached.jobs
    return { exports: {}, script, checksum, variant, jobs }
  }
}
