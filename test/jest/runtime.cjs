const asyncHooks = require('node:async_hooks');
const { register } = require('node:module');
const { pathToFileURL } = require('node:url');
const { default: JestRuntime } = require('jest-runtime');

register('./hooks.js', pathToFileURL(__filename));

let files = 0;

const { AsyncLocalStorage } = asyncHooks;
const testContext = new AsyncLocalStorage();
const setStorageClass = (value) => Object.defineProperty(asyncHooks, 'AsyncLocalStorage', { value });

/**
 * Imports test files as Node does, so that they share what they import:
 * docs/decisions/0052-test-files-share-imported-modules.md says why.
 */
module.exports = class NodeRuntime extends JestRuntime {
  unstable_shouldLoadAsEsm() {
    return true;
  }

  async unstable_importModule(path) {
    // Jest maps stacks to the source only of what it compiled itself; Node knows the rest.
    Error.prepareStackTrace = undefined;
    process.setSourceMapsEnabled(true);
    files += 1;
    await import(`${pathToFileURL(path).href}?file=${files}`);
  }

  /** Jest's own modules hold the tests that a file declares, so each file gets a fresh copy. */
  requireInternalModule(path) {
    delete globalThis[Symbol.for('EVENT_HANDLERS')];
    delete require.cache[path];
    // Each copy would leave a storage behind, and Node 20 copies every storage to every new promise.
    setStorageClass(function () {
      return testContext;
    });
    try {
      return require(path);
    } finally {
      setStorageClass(AsyncLocalStorage);
    }
  }

  setGlobalsForRuntime(globals) {
    globalThis[Symbol.for('jest-globals')] = globals;
  }
};
