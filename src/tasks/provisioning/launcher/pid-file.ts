/** Lets people find one node of a running cluster by its id, to send it a signal. */
import { rmSync, writeFileSync } from 'node:fs'
import { messageOf } from '../../../base/errors.js'
import type { NodeProcess } from './node-process.js'

/** Keeps the node's process id in `file` until it exits. A failure is only printed, because no node needs the file. */
export function keepPidFile(node: NodeProcess, file: string, print: (line: string) => void): void {
  const update = (): void => {
    try {
      if (node.pid === undefined) rmSync(file, { force: true })
      else writeFileSync(file, `${node.pid}\n`)
    } catch (error) {
      print(`${file} is not up to date: ${messageOf(error)}`)
    }
  }
  update()
  void node.exited().then(update, update)
}
