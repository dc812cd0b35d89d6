/**
 * How the program tells its loader (src/cli/loader/) that a job has run, so that the code compiled for it is worth
 * keeping. The two are bundled apart and share no variable.
 */
import { channel } from 'node:diagnostics_channel'

const jobs = channel('countersign:work-done')

/** `job`: one of few fixed names, such as that of a command. */
export function workDone(job: string): void {
  jobs.publish(job)
}

export function onWorkDone(listener: (job: string) => void): void {
  jobs.subscribe((job) => {
    listener(job as string)
  })
}
