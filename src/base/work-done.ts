/**
 * How the program tells its loader (src/cli/loader/) that a job has run, so that the code compiled for it is worth
 * keeping. The two are bundled apart and share no variable.
 */
import { channel, subscribe } from 'node:diagnostics_channel'

const name = 'countersign:work-done'

/** `job`: one of few fixed names, such as that of a command. */
export function workDone(job: string): void {
  channel(name).publish(job)
}

export function onWorkDone(listener: (job: string) => void): void {
  subscribe(name, (job) => {
    listener(job as string)
  })
}
