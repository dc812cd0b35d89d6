/** Runs the command line of one build or another in a cluster's folder. */
import { runProgram } from '../../../cluster/testing/harness/program.js'

/** Returns all that the command prints, and throws if it fails. */
export async function said(program: string, cwd: string, line: string): Promise<string> {
  const environment = { COUNTERSIGN_DIR: cwd }
  const { code, stdout, stderr } = await runProgram(line.split(' '), { program, cwd, environment })
  if (code !== 0) throw new Error(`${line}: ${stdout}${stderr}`)
  return stdout + stderr
}

export const idIn = (text: string): string => /^change ([0-9a-f]{32}) /m.exec(text)?.[1] ?? ''
