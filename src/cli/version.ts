import type { Command } from 'commander'
import type { OpenSession } from './command-module.js'
import { commit, version } from '../base/version.js'

export function define(command: Command, open: OpenSession): void {
  command.action(() => {
    const { output } = open()
    const build = { version: version(), commit: commit(), node: process.version }
    output.result(build, () => [`countersign ${build.version}`, `commit ${build.commit}`])
  })
}
