/**
 * Records test/fixtures/logs/guessed-at-16.ndjson: all stories about guesses at restricted values. The format and the
 * rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-guessed-at-16.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { authorityHarness, Scene } from '../../support/state-machine/authority-stories.js'
import { guess, guessingStories } from '../../support/state-machine/guessing-stories.js'
import { undoableRule } from '../../support/state-machine/reader-stories.js'
import { textOfLog } from './record-level-1.js'

export function recordGuessed(): string {
  const harness = authorityHarness(16)
  for (const [at, { run }] of guessingStories.entries()) {
    const scene = new Scene(harness, `guess${at}`)
    scene.rules(undoableRule)
    run(scene, guess)
  }
  harness.apply(harness.checkpointCommand())
  return textOfLog(harness)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/guessed-at-16.ndjson', recordGuessed())
