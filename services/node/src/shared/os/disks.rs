//! Finds the disks on which a path lies.
//!
//! Two file systems may share a disk, as partitions, logical volumes or subvolumes. Linux shows that
//! in `/proc` and `/sys`. Without those, and for a disk that a hypervisor or a network hides, each
//! file system counts as a disk of its own.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

/// These last only as long as the machine runs, or as long as the container exists.
const TEMPORARY_FILE_SYSTEMS: [&str; 3] = ["tmpfs", "ramfs", "overlay"];

#[derive(Debug, Default)]
pub(crate) struct PathStorage {
    /// Names of the file system, and of everything below it. Empty if the path cannot be examined.
    devices: BTreeSet<String>,
    pub(crate) is_temporary: bool,
}

impl PathStorage {
    /// A path that does not exist yet lies where its parent does. This function blocks.
    pub(crate) fn of_path(path: &Path) -> Self {
        let path = std::path::absolute(path).unwrap_or_default();
        let Some(existing) = path.ancestors().find_map(|path| path.canonicalize().ok()) else {
            return Self::default();
        };
        let Ok(metadata) = existing.metadata() else { return Self::default() };

        let mounts = fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
        let mut storage = Self::of_mounted_path(&existing, &mounts, Path::new("/sys"));
        storage.devices.insert(format!("file system {}", metadata.dev()));
        storage
    }

    fn of_mounted_path(path: &Path, mounts: &str, sys: &Path) -> Self {
        let mounts = mounts.lines().filter_map(Mount::parse);
        // A later mount hides an earlier one on the same folder.
        let mount = mounts
            .filter(|mount| path.starts_with(&mount.folder))
            .max_by_key(|mount| mount.folder.components().count());
        let Some(Mount { device, kind, source, .. }) = mount else { return Self::default() };

        let mut devices = BTreeSet::new();
        add_block_device(&sys.join("dev/block").join(device), &mut devices);
        // The subvolumes of Btrfs and the datasets of ZFS each have a made-up device number.
        if let Some(name) = source.strip_prefix("/dev/") {
            devices.insert(source.to_owned());
            add_block_device(&sys.join("class/block").join(name), &mut devices);
        } else if kind == "zfs" {
            devices.extend(source.split('/').next().map(|pool| format!("pool {pool}")));
        }
        Self { devices, is_temporary: TEMPORARY_FILE_SYSTEMS.contains(&kind) }
    }

    /// An unknown place counts as shared, because a needless warning does less harm than a missing one.
    pub(crate) fn shares_disk_with(&self, other: &Self) -> bool {
        self.devices.is_empty()
            || other.devices.is_empty()
            || !self.devices.is_disjoint(&other.devices)
    }
}

/// A line of `/proc/self/mountinfo`.
struct Mount<'a> {
    /// `MAJOR:MINOR`
    device: &'a str,
    folder: PathBuf,
    kind: &'a str,
    source: &'a str,
}

impl<'a> Mount<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let (place, file_system) = line.split_once(" - ")?;
        let mut place = place.split(' ');
        let mut file_system = file_system.split(' ');
        Some(Self {
            device: place.nth(2)?,
            folder: place.nth(1)?.replace("\\040", " ").into(),
            kind: file_system.next()?,
            source: file_system.next()?,
        })
    }
}

/// Follows a partition to its disk, and a volume or a RAID to its members.
fn add_block_device(link: &Path, devices: &mut BTreeSet<String>) {
    let Ok(folder) = link.canonicalize() else { return };
    if !devices.insert(folder.display().to_string()) {
        return;
    }

    if folder.join("partition").exists() {
        add_block_device(&folder.join(".."), devices);
    }
    for member in fs::read_dir(folder.join("slaves")).into_iter().flatten().flatten() {
        add_block_device(&member.path(), devices);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    const MOUNTS: &str = "\
        20 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
        21 20 8:2 / /partition rw - ext4 /dev/sda2 rw
        22 20 253:0 / /volume rw - xfs /dev/mapper/main-backups rw
        23 20 0:40 /backups /subvolume rw - btrfs /dev/sda2 rw
        24 20 8:16 / /other\\040disk rw - ext4 /dev/sdb rw
        25 20 0:41 / /tank/data rw - zfs tank/data rw
        26 20 0:42 / /tank/backups rw - zfs tank/backups rw
        27 20 0:43 / /memory rw - tmpfs tmpfs rw";

    fn create_sys_folder(sys: &Path) {
        for folder in ["dev/block", "class/block", "sda/sda1", "sda/sda2", "sdb", "dm-0/slaves"] {
            fs::create_dir_all(sys.join(folder)).unwrap();
        }
        for partition in ["sda/sda1", "sda/sda2"] {
            fs::write(sys.join(partition).join("partition"), "").unwrap();
        }
        for (link, device) in [
            ("dev/block/8:1", "sda/sda1"),
            ("dev/block/8:2", "sda/sda2"),
            ("dev/block/8:16", "sdb"),
            ("dev/block/253:0", "dm-0"),
            ("class/block/sda2", "sda/sda2"),
            ("dm-0/slaves/sda2", "sda/sda2"),
        ] {
            symlink(sys.join(device), sys.join(link)).unwrap();
        }
    }

    #[test]
    fn partitions_and_volumes_share_their_disk() {
        let sys = tempfile::tempdir().unwrap();
        create_sys_folder(sys.path());
        let mounts = Vec::from_iter(MOUNTS.lines().map(str::trim)).join("\n");
        let storage = |path| PathStorage::of_mounted_path(Path::new(path), &mounts, sys.path());
        let data = storage("/var/lib/frontdesk");

        for path in ["/var/backups", "/partition/a", "/volume", "/subvolume"] {
            assert!(storage(path).shares_disk_with(&data), "{path}");
        }
        for path in ["/other disk/a", "/tank/backups"] {
            assert!(!storage(path).shares_disk_with(&data), "{path}");
        }
        assert!(storage("/tank/backups").shares_disk_with(&storage("/tank/data")));
        assert!(storage("/memory/a").is_temporary && !data.is_temporary);
    }
}
