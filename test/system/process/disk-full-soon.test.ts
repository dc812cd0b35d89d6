// @slow
/** A node and an edge share a small tmpfs, which runs out of bytes and then of inodes. */
import { spawnSync } from 'node:child_process'
import { cp, mkdir, mkdtemp, rm, statfs, symlink, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { startServer } from '../../../cluster/testing/harness/server-process.js'
import { evaluateCluster } from '../../../src/domain/cluster-health/index.js'

const disk = await mkdtemp(path.join(os.tmpdir(), 'countersign-disk-'))
const mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=100m,nr_inodes=2000', 'tmpfs', disk])
t.teardown(async () => {
  spawnSync('umount', ['-l', disk])
  await rm(disk, { recursive: true })
})
const skip = mounted.status !== 0 && 'this machine lets nobody mount a tmpfs'

await t.test(
  'a nearly full disk degrades the verdict, and the node keeps working',
  { skip },
  async (t) => {
    const stage = await ProcessCluster.open({
      async prepare(directory) {
        const data = path.join(directory, 'nodes/node-1/data')
        await cp(data, path.join(disk, 'node'), { recursive: true })
        await rm(data, { recursive: true })
        await symlink(path.join(disk, 'node'), data)
      },
    })
    t.teardown(() => stage.close())
    const dir = `--dir=${stage.directory}`
    const edge = await startServer([
      'edge',
      dir,
      '--as=carol',
      '--http=127.0.0.1:0',
      `--data=${disk}/edge`,
    ])
    t.teardown(() => edge.kill('SIGKILL'))
    const [node] = stage.cluster.file.nodes
    const get = (route: string) => fetch(`http://${node?.status ?? ''}${route}`)
    const verdictWith = (pattern: RegExp) =>
      stage.until(
        String(pattern),
        async () => JSON.stringify(evaluateCluster([await stage.client.status(node?.client)])),
        (text) => pattern.test(text),
      )
    await verdictWith(/Healthy/)

    const filler = path.join(disk, 'filler')
    const { bavail, blocks, bsize } = await statfs(disk)
    await writeFile(filler, Buffer.alloc(Math.floor(bavail - blocks * 0.038) * bsize))
    await verdictWith(
      /The disk of node-1 is 97 % full.*The edge carol has a disk that is 97 % full/,
    )
    t.match(await runProgram(['status', '--check', dir]), {
      code: 1,
      stdout: /disk of node-1 is 97/,
    })
    t.match(
      await (await get('/metrics')).text(),
      'countersign_disk_used_ratio{resource="bytes"} 0.96',
    )
    await stage.carry('Still', { '/prod/a': 1 })
    await stage.until(
      'readiness',
      () => get('/readyz'),
      ({ ok }) => ok,
    )
    await rm(filler)

    await mkdir(filler)
    for (let left = (await statfs(disk)).ffree; left > 60; left--)
      await writeFile(`${filler}/${left}`, '')
    t.match(await verdictWith(/node-1 has used 9\d % of its inodes/), '"degraded"')
    await rm(filler, { recursive: true })
    await verdictWith(/Healthy/)
  },
)
