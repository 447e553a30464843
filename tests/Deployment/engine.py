"""A Docker engine of its own: in a network namespace, so that its networks and published ports meet nobody else's, and with its data in one folder."""
import os
import shutil
import signal
import subprocess
import time


class Engine:
    def __init__(self, folder: str):
        self.folder, self.namespace = folder, f"engine{os.getpid()}"
        self.environment = {**os.environ, "DOCKER_HOST": f"unix://{folder}/socket", "DOCKER_CONFIG": f"{folder}/config"}
        os.makedirs(f"{folder}/config/cli-plugins", exist_ok=True)
        # 'docker compose' is then the Compose on the path, which need not be installed as a plug-in.
        plugin = f"{folder}/config/cli-plugins/docker-compose"
        if os.path.lexists(plugin):
            os.remove(plugin)
        if compose := shutil.which("docker-compose"):
            os.symlink(compose, plugin)
        subprocess.run(["ip", "netns", "add", self.namespace], check=True)
        self.run("ip", "link", "set", "lo", "up")
        self.daemon: subprocess.Popen | None = None
        self.start()

    def start(self) -> None:
        """As when the machine boots: containers that are to run always come up by themselves."""
        with open(f"{self.folder}/engine.log", "ab") as log:
            self.daemon = subprocess.Popen(
                [*self._inside, "dockerd", "--host", self.environment["DOCKER_HOST"], "--data-root", f"{self.folder}/data", "--exec-root", f"{self.folder}/run",
                 "--pidfile", f"{self.folder}/pid", "--shutdown-timeout", "60"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        while subprocess.run(["docker", "version"], env=self.environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).returncode != 0:
            if self.daemon.poll() is not None:
                with open(f"{self.folder}/engine.log") as log:
                    raise RuntimeError(f"the engine does not start: {log.read()[-2000:]}")
            time.sleep(0.1)

    def stop(self) -> None:
        """As when the machine is shut down: each container is asked to end."""
        self.daemon.send_signal(signal.SIGTERM)
        self.daemon.wait()

    def close(self) -> None:
        self.stop()
        subprocess.run(["ip", "netns", "del", self.namespace], check=True)

    def run(self, *command: str, check: bool = True, **options) -> str:
        """Runs a command on the engine's machine: what it publishes is on 127.0.0.1 there."""
        done = subprocess.run([*self._inside, *command], env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
        if check and done.returncode != 0:
            raise RuntimeError(f"{' '.join(command)}: exit code {done.returncode}: {done.stdout[-2000:]}")
        return done.stdout

    @property
    def _inside(self) -> list[str]:
        return ["nsenter", f"--net=/run/netns/{self.namespace}"]
