/**
 * Runs a program of the bundle as `require` would, but with the code that V8 compiled in earlier runs. Node's own
 * compile cache needs version 22 and omits lazily compiled functions, which are the majority.
 */
import { isAscii } from 'node:buffer'
import { readFileSync } from 'node:fs'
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
  const bundle = new Bundle(file)
  onWorkDone((done) => {
    bundle.keep(done)
  })
  bundle.load(path.basename(file))
  if (job !== undefined) bundle.keep(job)
}

/** Source maps and coverage work only for files that Node loaded itself. Node 22.0 has no `crc32`. */
function isCacheWanted(): boolean {
  const { NODE_DISABLE_COMPILE_CACHE: off, NODE_V8_COVERAGE: coverage } = process.env
  return !off && !coverage && !process.sourceMapsEnabled && typeof crc32 === 'function'
}

/** A node has its own cache, or every command would load the many functions that only a node calls. */
const use = process.argv[2] === 'node' ? 'node' : 'command'

/** Compiled code is valid for one V8 version and one set of flags. A node changes some flags at run time. */
function variantNow(): string {
  return `${use}-${process.version}-${process.arch}-${cachedDataVersionTag().toString(16)}`
}

class Bundle {
  readonly #folder: string
  readonly #cache: CodeCache
  readonly #requireOther: (name: string) => unknown
  readonly #chunks = new Map<string, Chunk>()

  constructor(file: string) {
    this.#folder = path.dirname(file)
    this.#cache = new CodeCache(this.#folder)
    this.#requireOther = createRequire(file)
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
    const variant = variantNow()
    for (const [name, chunk] of this.#chunks) {
      if (chunk.variant !== variant || chunk.jobs.includes(job)) continue
      chunk.jobs = [...chunk.jobs, job]
      this.#cache.write(`${name}.${variant}`, chunk.checksum, () => ({
        jobs: chunk.jobs,
        data: chunk.script.createCachedData(),
      }))
    }
  }

  readonly #require = (name: string): unknown =>
    /^\.\/[^/]+\.cjs$/.test(name) ? this.load(name.slice(2)) : this.#requireOther(name)

  #compile(name: string): Chunk {
    const filename = path.join(this.#folder, name)
    const source = readFileSync(filename)
    const checksum = crc32(source)
    const variant = variantNow()
    const cached = this.#cache.read(`${name}.${variant}`, checksum)
    const text = source.toString(isAscii(source) ? 'latin1' : 'utf8')
    const script = new Script(
      `(function (exports, require, module, __filename, __dirname) {\n${text}\n})`,
      { filename, lineOffset: -1, ...(cached && { cachedData: cached.data }) },
    )
    const jobs = cached === null || script.cachedDataRejected === true ? [] : cached.jobs
    return { exports: {}, script, checksum, variant, jobs }
  }
}
