/** Runs inside the image, and prints what that holds as the `Contents` of describe-files.js. It can import no file of ours. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

/** @type {(file: string) => string} */
const read = (file) => readFileSync(file, 'utf8')
/** @type {(program: string, ...words: string[]) => string} */
const outputOf = (program, ...words) => execFileSync(program, words, { encoding: 'utf8' })

const fields = '${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}\\n'
// The base image brings npm, Corepack and Yarn.
const packageFile = '(/opt|.*/node_modules(/@[^/]+)?)/[^/]+/package[.]json'
const search = ['/usr/local/lib', '/opt', '-regextype', 'posix-extended', '-regex', packageFile]

console.log(
  JSON.stringify({
    program: JSON.parse(read('dist/bundle/countersign.cdx.json')),
    node: process.versions.node,
    debian: /^VERSION_ID="(.*)"/m.exec(read('/etc/os-release'))[1],
    debianPackages:
      outputOf('dpkg-query', '-W', '-f', fields) + read('/countersign/debian-packages.txt'),
    npmPackages: (outputOf('find', ...search).match(/.+/g) ?? []).map((file) => {
      const { name, version } = JSON.parse(read(file))
      return { name, version }
    }),
  }),
)
