/**
 * A lock that allows one set-up at a time. Without it, `npm start` in one terminal and `npm test` in another would
 * install and build over each other. The lock is a file that holds its owner's process id.
 */
import { readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'

/** No set-up takes this long, so the process id in an older lock belongs to another program. */
const abandonedAfterMs = 20 * 60 * 1000

function isAlive(pid) {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return error.code === 'EPERM'
  }
}

function take(file) {
  try {
    writeFileSync(file, String(process.pid), { flag: 'wx' })
    return true
  } catch (error) {
    if (error.code === 'EEXIST') return false
    throw error
  }
}

/** Removes the lock if its owner has exited. The file is renamed first, so that only one process removes it. */
function dropAbandoned(file) {
  try {
    const owner = Number(readFileSync(file, 'utf8'))
    const age = Date.now() - statSync(file).mtimeMs
    // An empty file means that the owner has not written its id yet. It gets one second for that.
    const gone = owner === 0 ? age > 1000 : !isAlive(owner) || age > abandonedAfterMs
    if (!gone) return
    const aside = `${file}.${process.pid}`
    renameSync(file, aside)
    // Another process was faster, and the renamed file is its new lock. Put it back.
    if (Number(readFileSync(aside, 'utf8')) !== owner) renameSync(aside, file)
    rmSync(aside, { force: true })
  } catch (error) {
    if (error.code !== 'ENOENT') throw error
  }
}

/** Runs `job` while holding the lock `file`. Waits as long as a living process holds it. */
export async function withLock(file, job) {
  for (let round = 0; !take(file); round += 1) {
    dropAbandoned(file)
    if (round === 5) console.error('Waiting for another set-up of this clone to end ...')
    await delay(200)
  }
  try {
    await job()
  } finally {
    rmSync(file, { force: true })
  }
}
