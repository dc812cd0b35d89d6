/**
 * Tells the loader (src/cli/loader/) that a job has run, so that its compiled code is worth caching. A diagnostics
 * channel is used because the loader is bundled separately and shares no variables.
 */
import { channel, subscribe } from 'node:diagnostics_channel'

const name = 'countersign:work-done'

/** `job` is one of a few fixed names, such as a command's name. */
export function workDone(job: string): void {
  channel(name).publish(job)
}

export function onWorkDone(listener: (job: string) => void): void {
  subscribe(name, (job) => {
    listener(job as string)
  })
}
