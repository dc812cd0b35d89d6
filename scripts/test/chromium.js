import { accessSync, constants } from 'node:fs'
import path from 'node:path'

// The headless shell comes first. The whole browser renders its own address bar for each test, which costs more than the test.
const names = [
  'chromium-headless-shell',
  'chromium',
  'chromium-browser',
  'google-chrome',
  'google-chrome-stable',
]

function isExecutable(file) {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** Returns the path of Chromium or Chrome. Without one, it says how to install it and exits. */
export function findChromium() {
  const folders = (process.env['PATH'] ?? '').split(path.delimiter)
  const candidates = names.flatMap((name) => folders.map((folder) => path.join(folder, name)))
  const found = [process.env['CHROMIUM_PATH'], ...candidates].find(
    (file) => file !== undefined && file !== '' && isExecutable(file),
  )
  if (found !== undefined) return found
  console.error(
    'This needs Chromium. On Debian: apt-get install chromium-headless-shell. Elsewhere: install Chromium ' +
      'or Chrome and name its program in CHROMIUM_PATH.',
  )
  process.exit(1)
}
