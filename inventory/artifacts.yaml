# Programs that no Debian repository has. inventory/README.md says how to fill this.

# The web address below which hosts find the files, such as https://artifacts.example.org/keybuzz. Without it, MinIO comes
# from its own release.
base: ''

# Another build than the one that a module pins in its settings.ts, by name:
#   minio: { version: RELEASE.2025-09-07T16-13-09Z, sha256: <64 digits of the file>, path: minio/minio }
pins: {}
