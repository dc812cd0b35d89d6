// @slow
/** cluster/portable/keep-running.c, under which the agent of agent.yaml runs. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { repositoryRoot } from '../../support/repository.js'
import { followOutput, type Started } from './homes.js'

const skip =
  (process.platform !== 'linux' || spawnSync('gcc', ['--version']).status !== 0) &&
  'needs Linux with gcc'

const program = `
process.on('SIGHUP', () => console.log('got SIGHUP'))
for (const name of ['SIGTERM', 'SIGINT', 'SIGQUIT']) process.on(name, () => process.exit(7))
setInterval(() => undefined, 1000)
console.log('runs as ' + process.pid + '.')
`

await t.test('keep-running', { skip }, async (t) => {
  const file = path.join(t.testdir(), 'keep-running')
  const source = path.join(repositoryRoot, 'cluster/portable/keep-running.c')
  execFileSync('gcc', ['-Wall', '-Werror', source, '-o', file])
  const start = (t: Test, script: string): Started => {
    const started = followOutput(spawn(file, [process.execPath, '-e', script]), 'keep-running')
    t.teardown(() => started.kill('SIGTERM'))
    return started
  }

  await t.test('starts a killed program again, and survives SIGHUP', async (t) => {
    const started = start(t, program)
    process.kill(Number(await started.says(/runs as (\d+)\./)), 'SIGKILL')
    await started.says(/has ended with 137[^]*runs as/)
    void started.kill('SIGHUP')
    await started.says(/got SIGHUP/)
    t.match(await started.kill('SIGTERM'), { code: 7 })
  })

  for (const signal of ['SIGINT', 'SIGQUIT'] as const) {
    await t.test(`passes ${signal} on, and ends with the program's code`, async (t) => {
      const started = start(t, program)
      await started.says(/runs as/)
      t.match(await started.kill(signal), { code: 7 })
    })
  }

  const inPod = ['--map-root-user', '--pid', '--kill-child']
  const withPods = {
    skip: spawnSync('unshare', [...inPod, 'true']).status !== 0 && 'needs namespaces',
  }
  for (const signal of ['SIGUSR1', 'SIGWINCH', 'SIGPWR'] as const) {
    await t.test(
      `stops at ${signal} only if it comes from outside the pod`,
      withPods,
      async (t) => {
        const script = `${program}
        process.on('${signal}', () => console.log('passed on'))
        process.kill(process.ppid, '${signal}')`
        const pod = spawn('unshare', [...inPod, file, process.execPath, '-e', script])
        const started = followOutput(pod, 'keep-running')
        t.teardown(() => started.kill('SIGKILL'))
        await started.says(/passed on/)
        const pid = String(pod.pid)
        process.kill(parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), signal)
        t.match(await started.ended, { code: 7 })
      },
    )
  }

  await t.test('can be stopped between two starts', async (t) => {
    const started = start(t, 'process.exit(3)')
    await started.says(/has ended with 3/)
    await started.kill('SIGTERM')
    t.type((await started.ended).code, 'number', 'it exits by itself')
  })
})
