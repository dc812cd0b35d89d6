// @slow
/**
 * A witness that is killed while logs submit, again and again, on a real disk. The log lies: it signs
 * two histories and submits both at once. Whatever got out of the witness, over all of its lives, is
 * one history that only grows.
 */
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { startWitness } from '../../../cluster/testing/harness/witness-process.js'
import { cosignatureVerifier, parseCheckpoint } from '../../../src/core/audit/index.js'
import { originHash } from '../../../src/daemons/witness/server.js'
import { decodeVerifierKey, parseNote, verifyNote } from '../../../src/core/signing/index.js'
import { parseSignatureLines } from '../../../src/core/signing/note.js'
import { ExampleLog, utf8 } from '../../support/example-log.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { isThorough } from '../../support/thorough.js'

const lives = isThorough ? 10 : 4
const sizeMax = 400
const log = new ExampleLog(1)
/** Two histories that part at their first entry. */
const histories = [
  NaiveTree.ofSize(sizeMax),
  new NaiveTree(Array.from({ length: sizeMax }, (_, i) => utf8(`forged ${i}`))),
] as const

interface Got {
  readonly status: number
  readonly body: string
  readonly size: number
  readonly history: number
}

/** Null when the witness died before it answered. */
async function submit(
  url: string,
  history: number,
  old: number,
  size: number,
): Promise<Got | null> {
  const body = log.submission(histories[history]!, old, size)
  try {
    const answer = await fetch(`${url}/add-checkpoint`, { method: 'POST', body })
    return { status: answer.status, body: await answer.text(), size, history }
  } catch {
    return null
  }
}

async function latestSize(url: string): Promise<number> {
  const answer = await fetch(`${url}/${originHash(log.origin)}/checkpoint`)
  if (answer.status === 404) return 0
  const note = parseNote(utf8(await answer.text()))
  const checkpoint = note.kind === 'ok' ? parseCheckpoint(note.value.text) : note
  if (checkpoint.kind === 'refused') throw new Error(checkpoint.why)
  return Number(checkpoint.value.size)
}

/** A promise that is kept once the condition holds, looked at whenever `answered` is called. */
function gate(holds: () => boolean): { enough: Promise<void>; answered: () => void } {
  let open: () => void
  const enough = new Promise<void>((resolve) => (open = resolve))
  return {
    enough,
    answered: () => {
      if (holds()) open()
    },
  }
}

await t.test(
  'killed between check and answer, it never signs a second or smaller tree',
  async (t) => {
    const folder = path.join(t.testdir(), 'w')
    const made = await runProgram([
      'witness',
      'init',
      folder,
      '--name',
      'witness.example/w',
      '--listen',
      '127.0.0.1:0',
      '--log',
      log.vkey,
    ])
    t.equal(made.code, 0, made.stderr)
    const config = path.join(folder, 'witness.yaml')
    const cosigned: Got[] = []
    let unanswered = 0
    let unseen = 0
    let known = 0
    for (let life = 0; life < lives; life++) {
      const witness = await startWitness(config)
      const size = await latestSize(witness.url)
      t.ok(size >= known, `life ${life}: ${size} is remembered, ${known} was answered`)
      if (size > known) unseen++
      known = size
      const key = decodeVerifierKey(witness.vkey)
      if (key.kind === 'refused') throw new Error(key.why)
      const ended = { yet: false }
      // A few answers, so that the kill falls into the middle of others; each time elsewhere.
      const wanted = cosigned.length + 2 + (life % 4)
      const { enough, answered } = gate(() => cosigned.length >= wanted)
      // Clients that go on until the witness is gone, each in one of the two histories.
      const client = async (history: number): Promise<void> => {
        let old = known
        while (!ended.yet && old < sizeMax) {
          const got = await submit(witness.url, history, old, old + 1)
          if (got === null) {
            unanswered++
            return
          }
          if (got.status === 200) {
            const lines = parseSignatureLines(got.body)
            const signatures = lines.kind === 'ok' ? lines.value : []
            const text = log.text(histories[history]!, got.size)
            const good = verifyNote({ text, signatures }, [cosignatureVerifier(key.value)])
            if (good.kind === 'refused') t.fail(good.why)
            cosigned.push(got)
            answered()
            old = got.size
          } else if (got.status === 409) old = Number(got.body)
          // The other history: it cannot follow.
          else if (got.status === 422) old = await latestSize(witness.url).catch(() => sizeMax)
          else t.fail(`${got.status} ${got.body}`)
        }
      }
      const clients = [client(0), client(1), client(0), client(1)]
      await enough
      await delay(life % 5)
      await witness.kill('SIGKILL')
      ended.yet = true
      await Promise.all(clients)
      known = Math.max(known, ...cosigned.map((got) => got.size))
    }
    const first = cosigned[0]
    t.ok(cosigned.length >= 2 * lives, `${cosigned.length} cosignatures`)
    t.ok(unanswered > 0, `${unanswered} requests without an answer, ${unseen} of them on disk`)
    t.same(
      new Set(cosigned.map(({ history }) => history)),
      new Set([first?.history]),
      'one history',
    )
    t.equal(new Set(cosigned.map(({ size }) => size)).size, cosigned.length, 'each size once')

    const last = await startWitness(config)
    t.ok((await latestSize(last.url)) >= known)
    const other = 1 - (first?.history ?? 0)
    const fork = await submit(last.url, other, await latestSize(last.url), sizeMax)
    t.equal(fork?.status, 422)
    const second = await runProgram(['witness', '--config', config, '--json'])
    t.match(second.stdout, '"code":"STORE_LOCKED"', 'not twice on one state')
    t.equal(await last.kill('SIGTERM'), 0, 'a metric ends it cleanly')
  },
)
