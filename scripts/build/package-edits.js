/** Small edits of packages, each of which saves every start some work. None changes a result. */
import { realpathSync } from 'node:fs'
import path from 'node:path'

const packages = path.resolve(import.meta.dirname, '..', '..', 'node_modules')

const edits = [
  // `long` starts V8's WebAssembly engine when it loads, and src/wire/without-long.ts turns it off anyway.
  { file: 'protobufjs/src/util/minimal.js', find: 'require("long")', put: 'null' },
  // Node's pattern for IPv6 takes milliseconds to compile.
  ...['subchannel-address', 'load-balancer-pick-first'].map((name) => ({
    file: `@grpc/grpc-js/build/src/${name}.js`,
    find: '(0, net_1.isIPv6)',
    put: '((host) => host.includes(":") && net_1.isIPv6(host))',
  })),
  // Each channel would read the system's DNS settings, for a resolver that only this variable turns on.
  {
    file: '@grpc/grpc-js/build/src/resolver-dns.js',
    find: 'new dns_1.promises.Resolver()',
    put: '(environment_1.GRPC_NODE_USE_ALTERNATIVE_RESOLVER || target.authority) && new dns_1.promises.Resolver()',
  },
  // Only a failed assertion needs Node's module, which loads a dozen others.
  {
    file: 'sodium-native/index.js',
    find: "require('assert')",
    put: "(holds, message) => holds || require('assert').fail(message)",
  },
  // Commander needs this only for commands that are programs of their own.
  {
    file: 'commander/lib/command.js',
    find: "require('node:child_process')",
    put: "{ spawn: (...all) => require('node:child_process').spawn(...all) }",
  },
]

export const packageEdits = edits.map(({ file, find, put }) => ({
  name: `edit-${file}`,
  transform: {
    filter: { id: new RegExp(`node_modules/${file}$`.replaceAll('/', '[\\\\/]')) },
    handler(code, id) {
      // A package's own copy of another one has another version, and other users.
      if (id !== realpathSync(path.join(packages, file))) return undefined
      if (!code.includes(find)) throw new Error(`package-edits.js finds no ${find} in ${id}.`)
      return { code: code.replaceAll(find, put), map: null }
    },
  },
}))
