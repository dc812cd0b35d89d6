/** The bubblewrap process of one sandbox. It keeps nothing on disk, so nothing is left however it ends. */
import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, openSync, writeFileSync } from 'node:fs'
import type { Duplex } from 'node:stream'
import { toolPath } from '../own-tools.js'
import type { Tools } from './command-line.js'
import { listFolder, readText } from '../host-files.js'
import { isRoot } from './files/names.js'
import { buildFilter } from './system-calls.js'
import { descriptors, outerPaths } from './profiles.js'

const complaintLengthMax = 500
const closeOnExec = 0o2000000

export class Bubblewrap {
  /** Resolves with what it wrote to stderr, when its processes are gone. */
  readonly ended: Promise<string>
  readonly #child: ChildProcess
  #id = 'none'

  constructor(tools: Tools, commandLine: readonly string[]) {
    const nothing = openSync('/dev/null', 'r')
    try {
      // If bubblewrap fails while it starts, its child waits for ever. So the shell ends its own process group.
      this.#child = spawn(
        toolPath('/bin/sh'),
        ['-c', '"$@"; kill -s KILL -- -$$', 'countersign-trial', ...commandLine],
        {
          cwd: '/',
          env: { PATH: tools.folders.join(':') },
          detached: true,
          stdio: streamsOf(nothing),
        },
      )
    } finally {
      closeSync(nothing)
    }
    let complaint = ''
    this.ended = new Promise((resolve) => {
      this.#child.once('error', ({ message }) => resolve(message))
      this.#child.once('close', () => resolve(complaint.trim()))
    })
    // A broken stream means that the process has ended, which `ended` reports.
    for (const stream of this.#child.stdio) stream?.on('error', () => undefined)
    this.stream(2).on('data', (chunk: Buffer) => {
      complaint = (complaint + chunk.toString()).slice(0, complaintLengthMax)
      if (complaint.length === complaintLengthMax) this.stream(2).destroy()
    })
  }

  /** The path by which this process reaches the sandbox's root folder. */
  get files(): string {
    return this.#outer(outerPaths.files)
  }

  /** The host's id of the sandbox's first process. */
  get pid(): string {
    return this.#id
  }

  get proc(): string {
    return this.#outer('/proc')
  }

  stream(descriptor: number): Duplex {
    return this.#child.stdio[descriptor] as Duplex
  }

  /** Waits until `files` can be filled. */
  async prepare(): Promise<void> {
    this.#id = await this.#expect(descriptors.info, /(?<="child-pid": )\d+(?=\D)/)
    if (isRoot()) {
      for (const map of ['uid_map', 'gid_map'])
        writeFileSync(`/proc/${this.#id}/${map}`, identityMapOf(map))
      this.stream(descriptors.usersMapped).write('\n')
    }
    await this.#expect(descriptors.control, /\n/)
    writeFileSync(this.#outer(outerPaths.filter), buildFilter(), { flag: 'wx' })
  }

  startDriver(): void {
    this.stream(descriptors.control).write('\n')
  }

  end(): void {
    for (const descriptor of [0, 1, descriptors.control, descriptors.usersMapped])
      this.stream(descriptor).destroy()
  }

  #outer(file: string): string {
    return `/proc/${this.#id}/root${file}`
  }

  #expect(descriptor: number, pattern: RegExp): Promise<string> {
    return new Promise((resolve, reject) => {
      let text = ''
      this.stream(descriptor).on('data', (chunk: Buffer) => {
        const found = pattern.exec((text += chunk.toString()))
        if (found !== null) resolve(found[0])
      })
      void this.ended.then((complaint) =>
        reject(new Error(complaint || 'bubblewrap ended without a message')),
      )
    })
  }
}

/** Node and bubblewrap pass on descriptors that they have inherited, so each of those is replaced. */
function streamsOf(replacement: number): ('pipe' | 'ignore' | number)[] {
  const inherited = listFolder('/proc/self/fdinfo').flatMap(({ name }) => {
    const flags = /^flags:\s*(\d+)/m.exec(readText(`/proc/self/fdinfo/${name}`))?.[1]
    return flags !== undefined && (parseInt(flags, 8) & closeOnExec) === 0 ? Number(name) : []
  })
  const last = inherited.reduce((a, b) => Math.max(a, b), descriptors.usersMapped)
  return Array.from({ length: last + 1 }, (_, at) => {
    if (at <= descriptors.usersMapped) return 'pipe'
    return inherited.includes(at) ? replacement : 'ignore'
  })
}

/** Maps every id that exists here to itself, so that root can mount from any user's folder, and then become another user. */
const identityMapOf = (map: string): string =>
  readText(`/proc/self/${map}`).replace(/^ *(\d+) +\d+ +/gm, '$1 $1 ')
