/**
 * A temporary copy of the compiled program, in which one file at a time is replaced by its mutant. Files are transpiled
 * without type checking, so a mutant need not be type-correct.
 */
import { spawn } from 'node:child_process'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { transformSync } from 'esbuild'
import { mutate, type Mutant } from './mutant.js'

/** The folders that the scenarios and the simulator need. */
const folders = [
  'src',
  'cluster/testing/chaos/linearizability',
  'cluster/testing/harness',
  'test/faults/scenarios',
  'test/faults/simulation',
  'test/faults/mutants',
] as const
/** Test folders whose helpers the scenarios import. */
const helpers = ['test/support', 'test/server/node', 'test/core/raft'] as const

export interface RunOutput {
  readonly stdout: string
  readonly stderr: string
  readonly exitCode: number | null
  readonly timedOut: boolean
}

export class Sandbox {
  readonly folder: string
  private readonly root: string

  private constructor(root: string, folder: string) {
    this.root = root
    this.folder = folder
  }

  /** `root` is the repository. `close` removes the copy. */
  static create(root: string, needed: readonly string[] = [...folders, ...helpers]): Sandbox {
    const folder = mkdtempSync(join(tmpdir(), 'countersign-mutants-'))
    const sandbox = new Sandbox(root, folder)
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }\n')
    for (const folder of needed) sandbox.copy(folder)
    return sandbox
  }

  /** Returns a copy of this sandbox, for a parallel job. */
  clone(): Sandbox {
    const folder = mkdtempSync(join(tmpdir(), 'countersign-mutants-'))
    cpSync(this.folder, folder, { recursive: true, verbatimSymlinks: true })
    return new Sandbox(this.root, folder)
  }

  plant(mutant: Mutant): void {
    const source = readFileSync(join(this.root, mutant.file), 'utf8')
    this.write(mutant.file, mutate(mutant, source))
  }

  restore(mutant: Mutant): void {
    this.write(mutant.file, readFileSync(join(this.root, mutant.file), 'utf8'))
  }

  /** Runs a program of the sandbox in a child process, and kills it after `timeoutMs`. */
  run(program: string, args: readonly string[], timeoutMs: number): Promise<RunOutput> {
    return new Promise((resolve, reject) => {
      const child = spawn(process.execPath, [join(this.folder, program), ...args], {
        cwd: this.folder,
        stdio: ['ignore', 'pipe', 'pipe'],
      })
      let stdout = ''
      let stderr = ''
      let timedOut = false
      const timer = setTimeout(() => {
        timedOut = true
        child.kill('SIGKILL')
      }, timeoutMs)
      child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()))
      child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
      child.once('error', reject)
      child.once('close', (exitCode) => {
        clearTimeout(timer)
        resolve({ stdout, stderr, exitCode, timedOut })
      })
    })
  }

  close(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }

  private copy(folder: string): void {
    for (const entry of readdirSync(join(this.root, folder), { withFileTypes: true })) {
      const file = `${folder}/${entry.name}`
      if (entry.isDirectory()) this.copy(file)
      else if (entry.name.endsWith('.ts') && !entry.name.endsWith('.d.ts')) {
        // Only the helpers are needed, not the tests.
        if (!entry.name.endsWith('.test.ts'))
          this.write(file, readFileSync(join(this.root, file), 'utf8'))
      } else {
        mkdirSync(join(this.folder, folder), { recursive: true })
        cpSync(join(this.root, file), join(this.folder, file))
      }
    }
  }

  private write(file: string, source: string): void {
    const target = join(this.folder, file.replace(/\.ts$/, '.js'))
    const { code } = transformSync(source, {
      loader: 'ts',
      format: 'esm',
      target: 'node20.19',
      sourcefile: file,
      tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    })
    mkdirSync(dirname(target), { recursive: true })
    writeFileSync(target, code)
  }
}
