const LEFT_OUT = `
Not run here, each needs more time or more than Node and redis-server:
  npm run test:python    the modules' scripts that need Python or the real MinIO
  npm run test:flow      whole tasks on simulated hosts: deploy, restart, reboot, repair
  npm run test:browser   the demo's page in Chromium
  npm run test:chaos     crashes, attacks, floods
  npm run test:scale     large fleets, long queues, many alerts
  npm run test:fleet     each ability on real Debian hosts (root on Debian)
  npm run test:long      all of that at length, for several hours
Tests that need a missing program are skipped. To run them too:
  apt-get install curl jq python3-redis python3-pika python3-pymysql openssh-server zsh fish tcsh
  install micromamba, with which the tests fetch MinIO and Kubernetes from conda-forge
`;

/** Says at the end of a whole run what `npm test` leaves out. */
export default class LeftOut {
  #isWhole;

  constructor(globalConfig) {
    this.#isWhole = globalConfig.nonFlagArgs.length === 0 && !globalConfig.testNamePattern;
  }

  onRunComplete() {
    if (this.#isWhole) process.stderr.write(LEFT_OUT);
  }
}
