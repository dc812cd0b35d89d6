/**
 * Chooses the Ed25519 arithmetic of a process: libsodium, or node:crypto where libsodium's binary does not load (it
 * needs glibc 2.33, and exists for few platforms). verify.ts gives the same verdicts with both.
 *
 * The choice is made at the first call, because most commands check no signature. This file is CommonJS because only
 * `require` loads synchronously and can be caught. The page and verify.mjs replace it (scripts/build/bundle.js).
 */
let chosen

function choose() {
  try {
    return { calls: require('sodium-native'), loadFailure: null }
  } catch (thrown) {
    const [loadFailure] = String(thrown?.message).split('\n')
    return { calls: require('./ed25519-without-sodium.js').default, loadFailure }
  } finally {
    // sodium-native sets this on its own `require`. In a bundle all modules share that, and LevelDB's loader would call it.
    delete require.addon
  }
}

const library = () => (chosen ??= choose())

module.exports = {
  crypto_sign_verify_detached: (signature, message, publicKey) =>
    library().calls.crypto_sign_verify_detached(signature, message, publicKey),
  crypto_core_ed25519_is_valid_point: (point) =>
    library().calls.crypto_core_ed25519_is_valid_point(point),
  loadFailure: () => library().loadFailure,
}
